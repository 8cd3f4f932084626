#!/bin/sh
# Shows a zombie with two kcats that share a transactional id. See docs/idempotent-producer.md.
set -eu
broker=${KAFKA_BOOTSTRAP_SERVERS:-127.0.0.1:9092}

send() { echo o-9 | kcat -P -b "$broker" -t orders -X transactional.id=billing -X client.id="$1"; }

fencepost faults add 'hold before produce client=old name=pause'
send old &
fencepost faults wait pause
send new
fencepost faults release pause
wait
fencepost faults remove pause
