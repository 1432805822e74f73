# shellcheck shell=bash
# For the scripts that have the names of Kafka's tools: their options.

tool=${0##*/}
tool=${tool%.sh}
declare -A option=() # name: the last value; of a flag: empty
given=()             # name=value, in their order

fail() {
    echo "$tool: $*" >&2
    exit 2
}

# options_read "FLAG..." "NAME..." ARGUMENT...: --FLAG, --NAME VALUE, --NAME=VALUE; one dash does, too
options_read() {
    local flags=" $1 " names=" $2 " name value
    shift 2
    while (($#)); do
        name=${1#-} value=
        name=${name#-}
        if [[ $1 == -* && $names == *" ${name%%=*} "* ]]; then
            if [[ $name == *=* ]]; then
                value=${name#*=} name=${name%%=*}
            else
                (($# > 1)) || fail "$1 wants a value"
                value=$2
                shift
            fi
        elif [[ $1 != -* || $flags != *" $name "* ]]; then
            read -rd '' -a known <<<"$flags $names" || true
            fail "this stand-in for Kafka's tool does not have '${1%%=*}'. It has: ${known[*]/#/--}. \`dlog --help\` shows more."
        fi
        option[$name]=$value
        given+=("$name=$value")
        shift
    done
}

has() { [[ -v option[$1] ]]; }

# need NAME: it has to be there
need() { has "$1" || fail "--$1 is missing"; }

# values NAME...: all that were given, into $found
values() {
    local entry
    found=()
    for entry in "${given[@]}"; do
        [[ " $* " != *" ${entry%%=*} "* ]] || found+=("${entry#*=}")
    done
}
