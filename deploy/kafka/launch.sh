#!/bin/bash
# Starts dlogd where one of Kafka's images would start Kafka. dlogd reads the variables; this finds the files.
#
#   launch.sh [FILE] [--override name=value]... [-Dkafka.name=value]...
#
# It writes nothing, so the root may be read-only, and it ends in exec, so dlogd gets the signals.
set -euo pipefail
# shellcheck source=deploy/kafka/security.sh
. /usr/libexec/dlog/security.sh

fail() {
    echo "dlogd: $*" >&2
    exit 2
}

# variable_of NAME=VALUE: the name of the setting as a variable, without its prefix
variable_of() {
    local name=${1%%=*}
    name=${name//_/__}
    name=${name//-/___}
    name=${name//./_}
    echo "${name^^}"
}

# setting_export NAME=VALUE: in place of what the environment says
setting_export() { export "KAFKA_CFG_$(variable_of "$1")=${1#*=}"; }

# setting_default NAME=VALUE: unless the environment says something
setting_default() {
    local name
    name=KAFKA_$(variable_of "$1")
    [[ -n ${!name-} ]] || export "$name=${1#*=}"
}

file=
while (($#)); do
    case $1 in
    --override) setting_export "${2:?--override wants name=value}" && shift ;;
    -Dkafka.interbroker.*) setting_export "inter.broker.${1#-Dkafka.interbroker.}" ;; # as Quarkus spells it
    -Dkafka.*) setting_export "${1#-Dkafka.}" ;;
    -*) fail "unexpected argument '$1': give a file of settings, or --override name=value" ;;
    *) file=$1 ;;
    esac
    shift
done
for folder in /mnt/shared/config "${KAFKA_MOUNTED_CONF_DIR:-/bitnami/kafka/config}" /opt/{bitnami/,}kafka/config; do
    [[ -n $file || ! -e $folder/server.properties ]] || file=$folder/server.properties
done

# Without log.dirs the data is where a volume is.
export STATE_DIRECTORY=/var/lib/kafka/data
if grep -qE '^([^ ]+ ){4}/bitnami(/kafka(/data)?)? ' /proc/self/mountinfo; then
    STATE_DIRECTORY=/bitnami/kafka/data
fi

# What kafka-storage format was told.
if [[ -e ${TMPDIR:-/tmp}/dlog-format ]]; then
    while IFS='=' read -r name value; do
        case $name in
        cluster-id) export CLUSTER_ID=${CLUSTER_ID:-$value} ;;
        add-scram) first_users+="$value;" ;;
        initial-controllers) KAFKA_INITIAL_CONTROLLERS=$value ;;
        esac
    done <"${TMPDIR:-/tmp}/dlog-format"
fi
if [[ -n ${KAFKA_INITIAL_CONTROLLERS-} ]]; then # id@host:port:directory; dlogd learns the directories itself
    KAFKA_CONTROLLER_QUORUM_VOTERS=$(sed -E 's/(:[0-9]+):[A-Za-z0-9_-]{22}(,|$)/\1\2/g' <<<"$KAFKA_INITIAL_CONTROLLERS")
    export KAFKA_CONTROLLER_QUORUM_VOTERS
fi
unset KAFKA_INITIAL_CONTROLLERS

security_export
unset KAFKA_MOUNTED_CONF_DIR
exec dlogd --kafka-env ${file:+"$file"}
