#!/bin/bash
# kafka-storage random-uuid | format. dlogd formats its directories itself, so format only notes for launch.sh what
# it was told.
set -euo pipefail
# shellcheck source=deploy/kafka/options.sh
. /usr/libexec/dlog/options.sh

case ${1-} in
random-uuid) # 128 bits in base64 for URLs: 21 characters of six bits, one of two; never a dash in front
    digits=({A..Z} {a..z} {0..9} _ -)
    id=${digits[SRANDOM % 63]}
    for _ in {1..20}; do id+=${digits[SRANDOM % 64]}; done
    echo "$id${digits[SRANDOM % 4 * 16]}"
    ;;
format)
    options_read "ignore-formatted g standalone s no-initial-controllers N" \
        "cluster-id t config c add-scram S initial-controllers I" "${@:2}"
    notes=${TMPDIR:-/tmp}/dlog-format
    [[ ! -e $notes ]] || exit 0 # a container that starts again keeps its first id
    umask 077
    for names in "cluster-id t" "add-scram S" "initial-controllers I"; do
        values "$names"
        for value in "${found[@]}"; do echo "${names% *}=$value"; done
    done >"$notes"
    ;;
*) fail "this stand-in for Kafka's tool has random-uuid and format" ;;
esac
