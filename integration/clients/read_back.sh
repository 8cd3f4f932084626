#!/bin/sh
# Runs a writer in a cell of a sweep, and fails if one of its orders failed. Then kcat reads
# the topic of this run and writes the keys to $KEYS_DIR/CELL, for the test to compare.
export TOPIC="orders-$FENCEPOST_RUN"
output=$("$@")
code=$?
case $output in *failed*) code=1 ;; esac
# A delayed request is handled after the client has given up.
case $FENCEPOST_CELL in */delay/*) sleep "$DELAY_SECONDS" ;; esac
# By default kcat gives up after 5 s without metadata, which a busy machine can take.
kcat -b "$KAFKA_BOOTSTRAP_SERVERS" -m 30 -C -t "$TOPIC" -o beginning -e -q -f '%k\n' \
  >"$KEYS_DIR/$(echo "$FENCEPOST_CELL" | tr / _)" || true
exit $code
