#!/bin/bash
# The image's health check: exit code 0 when /readyz says that the node serves. It needs no certificate and no login.
set -euo pipefail

address=${DLOG_HTTP_LISTENERS:-${KAFKA_HTTP_LISTENERS:-127.0.0.1:9644}}
address=${address%%,*}
address=${address#*://}
host=${address%:*}
host=${host//[][]/}
[[ $host != @(|0.0.0.0|::) ]] || host=localhost

exec 3<>"/dev/tcp/$host/${address##*:}" || exit 1
printf 'GET /readyz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n' >&3
answer=$(cat <&3)
echo "${answer#*$'\r\n\r\n'}"
[[ $answer == 'HTTP/1.1 200 '* ]]
