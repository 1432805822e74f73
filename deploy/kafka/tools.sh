#!/bin/bash
# Kafka's command-line tools as compose files, health checks and tutorials call them, done by dlog. The name under
# which this runs says which one. An option that is not translated is an error, never ignored.
set -euo pipefail
# shellcheck source=deploy/kafka/options.sh
. /usr/libexec/dlog/options.sh

CONNECT="bootstrap-server command-config"
client=(dlog)

# property_add NAME=VALUE: a property of Kafka's Java client as one of librdkafka
property_add() {
    local name=${1%%=*} value=${1#*=} field
    case $name in
    sasl.jaas.config)
        for field in username password; do
            [[ $value =~ ${field}[[:space:]]*=[[:space:]]*(\"([^\"]*)\"|\'([^\']*)\'|([^[:space:]\;]+)) ]] ||
                fail "sasl.jaas.config has no $field"
            client+=(-X "sasl.$field=${BASH_REMATCH[2]}${BASH_REMATCH[3]}${BASH_REMATCH[4]}")
        done
        ;;
    ssl.truststore.location) client+=(-X "ssl.ca.location=$value") ;;
    ssl.endpoint.identification.algorithm) client+=(-X "$name=${value:-none}") ;;
    ssl.keystore.type | ssl.truststore.type) ;; # the file tells
    bootstrap.servers) ;;                       # --bootstrap-server does
    *) client+=(-X "$name=$value") ;;
    esac
}

# Adds to $client where the broker is, and the properties of files and options.
connect() {
    local file line
    values bootstrap-server broker-list b
    ((${#found[@]})) || fail "--bootstrap-server is missing"
    client+=(--broker "$(sed -E 's,[A-Za-z0-9_-]+://,,g' <<<"${found[-1]}")")
    values command-config producer.config consumer.config
    for file in "${found[@]}"; do
        [[ -r $file ]] || fail "cannot read $file"
        while IFS= read -r line; do property_add "$line"; done < <(
            sed -E '1s/^\xef\xbb\xbf//; s/\r$//' "$file" |
                sed -E ':more; /\\$/{N; s/\\\n[[:space:]]*//; b more}' |
                sed -nE 's/^[[:space:]]*([^#![:space:]=:]+)[[:space:]]*[=:][[:space:]]*(.*)/\1=\2/p')
    done
    values command-property producer-property consumer-property
    for line in "${found[@]}"; do property_add "$line"; done
}

# first_column COMMAND...: the names in one of dlog's tables
first_column() { "${client[@]}" "$@" | sed -nE '1!s/ .*//p'; }

# As in Kafka, --topic is a regular expression. Into $found.
topics_find() {
    local names name
    names=$(first_column topic list)
    found=()
    for name in $names; do
        if [[ $name == @(__consumer_offsets|__transaction_state) ]] && { has exclude-internal || has delete; }; then continue; fi
        [[ ! $name =~ ^(${option[topic]:-.*})$ ]] || found+=("$name")
    done
}

topics_create() {
    local words=()
    need topic
    ! has partitions || words+=(--partitions "${option[partitions]}")
    ! has replication-factor || words+=(--replication "${option[replication-factor]}")
    ! has if-not-exists || words+=(--if-not-exists)
    values config
    exec "${client[@]}" topic create "${option[topic]}" "${words[@]}" "${found[@]/#/--set=}"
}

# Kafka is told how many partitions a topic shall have, dlog how many more.
topics_alter() {
    local name count
    need partitions
    for name; do
        count=$("${client[@]}" topic describe "$name" | sed -nE '1s/.*: ([0-9]+) .*/\1/p')
        ((option[partitions] > count)) || fail "$name has $count partitions already"
        "${client[@]}" topic add-partitions "$name" --count $((option[partitions] - count))
    done
}

kafka-topics() {
    options_read "create list describe alter delete if-not-exists if-exists exclude-internal" \
        "$CONNECT topic partitions replication-factor config" "$@"
    connect
    ! has create || topics_create
    ! has config || fail "--config goes with --create; kafka-configs changes settings"
    if has delete || has alter; then need topic; fi
    topics_find
    if ((${#found[@]} == 0)); then
        if has list || has if-exists || ! has topic; then exit 0; fi
        echo "$tool: topic '${option[topic]}' does not exist" >&2
        exit 1
    elif has list; then printf '%s\n' "${found[@]}"
    elif has describe; then "${client[@]}" topic describe "${found[@]}"
    elif has delete; then "${client[@]}" topic delete "${found[@]}"
    elif has alter; then topics_alter "${found[@]}"
    else fail "one of --create, --list, --describe, --alter and --delete is missing"
    fi
}

# properties_read NAME...: what --property says, into $property; only these names
declare -A property=()
properties_read() {
    local entry
    values property reader-property formatter-property
    for entry in "${found[@]}"; do
        [[ " $* " == *" ${entry%%=*} "* ]] || fail "this stand-in does not have the property ${entry%%=*}. It has: $*"
        property[${entry%%=*}]=${entry#*=}
    done
}

kafka-console-producer() {
    local words=()
    options_read sync "$CONNECT broker-list topic property reader-property producer.config producer-property \
        command-property request-required-acks compression-codec" "$@"
    need topic
    connect
    properties_read parse.key key.separator
    [[ ${property[parse.key]-} != true ]] || words+=(--key-separator "${property[key.separator]-$'\t'}")
    ! has request-required-acks || words+=(--acks "${option[request-required-acks]/#-1/all}")
    ! has compression-codec || words+=(--compression "${option[compression-codec]}")
    exec "${client[@]}" produce "${option[topic]}" "${words[@]}"
}

# The fields that are asked for, in Kafka's order and with its labels, as a format of dlog consume.
consumer_format() {
    local field separator=${property[key.separator]-$'\t'} format=
    separator=${separator//\\/\\\\}
    : "${property[print.value]:=true}"
    for field in timestamp=CreateTime:%d partition=Partition:%p offset=Offset:%o headers=%h key=%k value=%v; do
        [[ ${property[print.${field%=*}]-} != true ]] || format+=${format:+${separator//%/%%}}${field#*=}
    done
    printf '%s\\n' "$format"
}

kafka-console-consumer() {
    local words=(--follow) from=end line seconds
    options_read from-beginning "$CONNECT topic group partition offset max-messages timeout-ms isolation-level property \
        formatter-property consumer.config consumer-property command-property" "$@"
    need topic
    connect
    properties_read key.separator print.{timestamp,partition,offset,headers,key,value}
    ! has from-beginning || from=start
    ! has offset || from=${option[offset]/#earliest/start}
    words+=(--from "${from/#latest/end}" --format "$(consumer_format)")
    words+=(-X "isolation.level=${option[isolation-level]:-read_uncommitted}")
    ! has group || words+=(--group "${option[group]}")
    ! has partition || words+=(--partition "${option[partition]}")
    ! has max-messages || words+=(--count "${option[max-messages]}")
    # Kafka's consumer waits for a topic that is not there yet; all that comes into it is new.
    until line=$("${client[@]}" topic describe "${option[topic]}" 2>&1); do
        [[ $line == *"does not exist"* ]] || { echo "$line" >&2 && exit 1; }
        ! has timeout-ms || ((SECONDS * 1000 <= ${option[timeout-ms]})) || exit 0
        words[2]=start
        sleep 0.2
    done
    has timeout-ms || exec "${client[@]}" consume "${option[topic]}" "${words[@]}"
    printf -v seconds %d.%03d $((${option[timeout-ms]} / 1000)) $((${option[timeout-ms]} % 1000))
    exec 3< <(exec "${client[@]}" consume "${option[topic]}" "${words[@]}")
    while IFS= read -r -t "$seconds" -u 3 line || { (($? > 128)) && kill $! && false; }; do printf '%s\n' "$line"; done
    wait $!
}

groups_reset() {
    local place words=()
    if has to-earliest; then place=start
    elif has to-latest; then place=end
    elif has to-offset; then place=${option[to-offset]}
    elif has shift-by; then printf -v place %+d "${option[shift-by]}"
    else fail "one of --to-earliest, --to-latest, --to-offset and --shift-by is missing"
    fi
    ! has execute || has dry-run || words+=(--execute)
    has all-topics || need topic
    values topic
    "${client[@]}" group reset-offsets "$1" --to "$place" "${words[@]}" "${found[@]/#/--topic=}"
}

kafka-consumer-groups() {
    local groups=() group names
    options_read "list describe delete reset-offsets all-groups all-topics to-earliest to-latest execute dry-run" \
        "$CONNECT group topic to-offset shift-by" "$@"
    connect
    if has list || has all-groups; then
        names=$(first_column group list)
        [[ -n $names ]] || exit 0
        mapfile -t groups <<<"$names"
    else
        need group
        values group
        groups=("${found[@]}")
    fi
    if has list; then printf '%s\n' "${groups[@]}"
    elif has describe; then "${client[@]}" group describe "${groups[@]}"
    elif has delete; then "${client[@]}" group delete "${groups[@]}"
    elif has reset-offsets; then for group in "${groups[@]}"; do groups_reset "$group"; done
    else fail "one of --list, --describe, --delete and --reset-offsets is missing"
    fi
}

# "a=1,b=[x,y]" as a=1 and b=x,y, into $found
settings_split() {
    local rest=$1
    found=()
    while [[ $rest =~ ^([^=,]+)=(\[([^]]*)\]|([^,]*))(,|$) ]]; do
        found+=("${BASH_REMATCH[1]}=${BASH_REMATCH[3]}${BASH_REMATCH[4]}")
        rest=${rest:${#BASH_REMATCH[0]}}
    done
    [[ -z $rest ]] || fail "--add-config wants name=value,name=[a,b]"
}

# dlog gives a user one password for all mechanisms.
configs_user() {
    local entry names password='' verb=add
    ! has describe || exec "${client[@]}" user list
    need alter
    need entity-name
    settings_split "${option[add-config]-}"
    ((${#found[@]})) || fail "of a user this stand-in only sets the password"
    for entry in "${found[@]}"; do
        [[ $entry =~ ^SCRAM-SHA-(256|512)=(iterations=[0-9]+,)?password=([^,]+)(,iterations=[0-9]+)?$ &&
            ${password:=${BASH_REMATCH[3]}} == "${BASH_REMATCH[3]}" ]] || fail "of a user this stand-in only sets one password"
    done
    names=$(first_column user list)
    ! grep -qxF -- "$1" <<<"$names" || verb=password
    exec "${client[@]}" user "$verb" "$1" <<<"$password"
}

kafka-configs() {
    local type name words=() unset=()
    options_read "alter describe all entity-default" \
        "$CONNECT zookeeper entity-type entity-name topic broker add-config delete-config" "$@"
    ! has zookeeper || given+=(bootstrap-server=localhost:9092) # as Testcontainers for Node.js adds its user
    connect
    type=${option[entity-type]-} name=${option[entity-name]-}
    [[ $type != users ]] || configs_user "$name"
    ! has topic || type=topics name=${option[topic]}
    ! has broker || type=brokers name=${option[broker]}
    [[ $type == @(topics|brokers|groups) ]] || fail "this stand-in has the entity types topics, brokers, groups and users"
    if has describe; then
        ! has all || words+=(--all)
        exec "${client[@]}" config describe "${type%s}" ${name:+"$name"} "${words[@]}"
    fi
    need alter
    [[ -n $name ]] || need entity-default
    settings_split "${option[add-config]-}"
    IFS=, read -ra unset <<<"${option[delete-config]-}"
    exec "${client[@]}" config alter "${type%s}" ${name:+"$name"} "${found[@]/#/--set=}" "${unset[@]/#/--unset=}"
}

kafka-acls() {
    local name kind verb words=() more
    options_read "add remove list force cluster producer consumer" "$CONNECT allow-principal deny-principal allow-host deny-host \
        operation topic group transactional-id resource-pattern-type" "$@"
    connect
    for name in topic group transactional-id; do
        values $name
        words+=("${found[@]/#/--$name=}")
    done
    values operation
    for name in "${found[@]}"; do # DescribeConfigs is describe-configs
        words+=("--operation=$(sed -E 's/([a-z])_?(configs|action|write)$/\1-\2/' <<<"${name,,}")")
    done
    for name in cluster producer consumer; do ! has $name || words+=("--$name"); done
    ! has list || exec "${client[@]}" acl list "${words[@]}"
    name=${option[resource-pattern-type]:-literal}
    case ${name,,} in
    literal) ;;
    prefixed) words+=(--prefix) ;;
    *) fail "this stand-in has the pattern types literal and prefixed" ;;
    esac
    has operation || has producer || has consumer || words+=(--operation=all)
    if has remove; then verb=remove; else need add && verb=add; fi
    has deny-principal || need allow-principal
    for kind in deny allow; do
        values $kind-host
        more=("${found[@]/#/--host=}")
        [[ $kind == allow ]] || more+=(--deny)
        values $kind-principal
        ((${#found[@]} == 0)) || "${client[@]}" acl "$verb" "${found[@]#User:}" "${words[@]}" "${more[@]}"
    done
}

# The next four are mostly run for their exit code: does the broker answer?

kafka-broker-api-versions() {
    options_read "" "$CONNECT" "$@"
    connect
    exec "${client[@]}" cluster brokers
}

kafka-cluster() {
    [[ ${1-} == cluster-id ]] || fail "this stand-in has cluster-id"
    options_read "" "$CONNECT b" "${@:2}"
    connect
    { "${client[@]}" cluster status --json || true; } | sed -nE 's/.*"cluster":"([^"]+)".*/Cluster ID: \1/p' | grep .
}

kafka-metadata-quorum() {
    local word words=()
    for word; do [[ $word == describe ]] || words+=("$word"); done
    options_read "status replication" "$CONNECT" "${words[@]}"
    connect
    exec "${client[@]}" cluster quorum
}

# cub kafka-ready -b BROKER COUNT SECONDS, of Confluent's image
cub() {
    local numbers=() word words=()
    [[ ${1-} == kafka-ready ]] || fail "this stand-in has kafka-ready"
    for word in "${@:2}"; do
        if [[ $word =~ ^[0-9]+$ ]]; then numbers+=("$word"); else words+=("$word"); fi
    done
    ((${#numbers[@]} == 2)) || fail "usage: cub kafka-ready -b HOST:PORT BROKERS SECONDS"
    options_read "" b "${words[@]}"
    connect
    until (($("${client[@]}" cluster brokers 2>/dev/null | grep -cw active) >= numbers[0])); do
        ((SECONDS < numbers[1])) || { echo "$tool: fewer than ${numbers[0]} brokers answer" >&2 && exit 1; }
        sleep 0.2
    done
}

"$tool" "$@"
