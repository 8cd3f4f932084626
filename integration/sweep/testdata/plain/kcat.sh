#!/usr/bin/env bash
# kcat cannot wait for each record. Without -E it ends when a connection is closed.
settings=(
  # SETTINGS
)
log=$(printf 'o-%d:order %d\n' 0 0 1 1 2 2 | kcat -P -E -vv -K: -b "$KAFKA_BOOTSTRAP_SERVERS" -t orders "${settings[@]}" 2>&1)
echo "$log"
# After a fatal error kcat may exit with 0, although it has sent nothing.
[ "$(grep -c 'Message delivered' <<<"$log")" = 3 ]
