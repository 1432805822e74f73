#!/bin/bash
# Turns the folder that deploy/docker/build.sh made into an image that stands in for those of Apache Kafka, Confluent
# and Bitnami: a shell and its tools, the scripts of this folder under the names that others call, and their folders.
#
#   deploy/kafka/build.sh FOLDER
set -euo pipefail

image=$1
here=$(dirname "$0")
ours=/usr/libexec/dlog
# shellcheck source=deploy/docker/program.sh
. "$here/../docker/program.sh"

# link TARGET NAME...
link() {
    local name
    for name in "${@:2}"; do
        mkdir -p "$image$(dirname "$name")"
        ln -s "$1" "$image$name"
    done
}

# script NAME LINE...: a file of its own, which a caller may edit
script() {
    printf '%s\n' '#!/bin/bash' "${@:2}" | install -D /dev/stdin "$image$1"
}

for name in bash sed grep hostname nc basename cat chmod cp cut date dirname echo env false head id ls mkdir mktemp mv \
    printf rm seq sleep sort tail tee test timeout touch tr true wc xargs; do
    program_install "$(type -P "$name")" "$image"
done
# As in Confluent's image, sh is bash: dash would drop a variable with a dash in its name, and Testcontainers sets one.
link bash /usr/bin/sh
link usr/bin /bin
mkdir -p "$image"/usr/sbin

install -D -t "$image$ours" "$here"/{launch,health,storage,tools}.sh
install -m 644 -t "$image$ours" "$here"/{security,options}.sh
link "$ours/health.sh" /usr/bin/dlog-health
link "$ours/tools.sh" /usr/bin/cub
for name in topics console-producer console-consumer consumer-groups configs acls broker-api-versions cluster metadata-quorum; do
    link "$ours/tools.sh" "/opt/kafka/bin/kafka-$name.sh" "/usr/bin/kafka-$name"
done
link "$ours/storage.sh" /opt/kafka/bin/kafka-storage.sh /usr/bin/kafka-storage
link "$ours/launch.sh" /opt/kafka/bin/kafka-server-start.sh /usr/bin/kafka-server-start /work/kafka \
    /etc/{kafka,confluent}/docker/launch /opt/bitnami/scripts/kafka/run.sh /run.sh
link /opt/kafka/bin /opt/bitnami/kafka/bin

# shellcheck disable=SC2016 # the lines are those of the scripts
{
    script /etc/kafka/docker/run 'for variable; do export "$variable"; done' "exec $ours/launch.sh"
    script /etc/confluent/docker/run 'set -e' 'for variable; do export "$variable"; done' \
        /etc/confluent/docker/{configure,ensure} 'exec /etc/confluent/docker/launch'
    for name in /etc/confluent/docker/{configure,ensure,bash-config} /opt/bitnami/scripts/kafka/setup.sh; do
        script "$name" 'set -e'
    done
    for name in /__cacert_entrypoint.sh /entrypoint.sh /opt/bitnami/scripts/kafka/entrypoint.sh; do
        script "$name" 'exec "$@"'
    done
    # Testcontainers starts a ZooKeeper beside the broker. Nothing asks it, but some wait for its port.
    script /usr/bin/zookeeper-server-start 'exec nc -dlk 2181 >/dev/null'
}
for name in /opt/kafka/config/{,kraft/}server.properties /etc/kafka/kafka.properties; do
    echo '# Settings of dlogd; the environment overrides them.' | install -D -m 644 /dev/stdin "$image$name"
done

printf '%s\n' 'root:x:0:0::/:/bin/bash' 'appuser:x:1000:0::/home/appuser:/bin/bash' >"$image/etc/passwd"
printf '%s\n' 'root:x:0:' 'appuser:x:1000:' >"$image/etc/group"
rmdir "$image/data"
mkdir -p "$image"/{home/appuser,etc/kafka/secrets,mnt/shared/config}
chown -hR 1000:0 "$image"/{home/appuser,etc/kafka,etc/confluent,opt/kafka/config,mnt/shared/config,work}
chmod -R g=u "$image"/{home/appuser,etc/kafka,etc/confluent,opt/kafka/config,mnt/shared/config,work}
# A new volume gets the mode of the folder that it covers: any user can keep data there.
install -d -m 1777 "$image"/{tmp,var/lib/kafka,var/lib/kafka/data,bitnami,bitnami/kafka,bitnami/kafka/data}
