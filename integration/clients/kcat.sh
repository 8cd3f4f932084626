#!/usr/bin/env bash
# The program for kcat; see doc.go for its arguments. kcat cannot create topics, so the broker
# creates them for the first record.
set -euo pipefail

security=()
if [ -n "${KAFKA_SSL_CA_LOCATION:-}" ]; then
  security=(-X security.protocol=SASL_SSL -X ssl.ca.location="$KAFKA_SSL_CA_LOCATION"
    -X sasl.mechanism=SCRAM-SHA-512 -X sasl.username=app -X sasl.password=secret)
fi

# Without -E kcat ends at the first disconnect. The default backoff is up to ten seconds.
kcat() {
  command kcat -b "$KAFKA_BOOTSTRAP_SERVERS" -E -X reconnect.backoff.ms=1 -X reconnect.backoff.max.ms=10 "${security[@]}" "$@"
}

records() { for ((n = 0; n < $1; n++)); do printf 'k-%d:value %d\n' "$n" "$n"; done; }

# to_json converts kcat's log of deliveries to lines of JSON. They are in order because only one
# request is in flight. After a fatal error kcat may end without a result for every record. Whether it
# still delivers the next one depends on timing, so that counts as failed, too.
to_json() {
  awk -v topic="$1" -v records="$2" '
    function failed(why) {
      printf "{\"topic\":\"%s\",\"n\":%d,\"partition\":-1,\"offset\":-1,\"error\":\"%s\"}\n", topic, n++, why
    }
    /FATAL CLIENT ERROR/ { fatal = 1 }
    /Message delivered to partition/ && fatal { failed("delivered after a fatal error"); next }
    /Message delivered to partition/ {
      gsub(/[()]/, "")
      printf "{\"topic\":\"%s\",\"n\":%d,\"partition\":%d,\"offset\":%d}\n", topic, n++, $6, $8
    }
    /Delivery failed for message/ {
      sub(/.*Delivery failed for message: /, ""); gsub(/"/, "")
      failed($0)
    }
    END { while (n < records) failed("kcat has ended") }'
}

produce() {
  IFS=, read -r topic records codec batch mode <<<"$1"
  local idempotent=false queue=()
  [ "$mode" = idempotent ] && idempotent=true
  # kcat reads ahead, and librdkafka's reaction to an error depends on whether the next batch is already queued. With a queue
  # of one record, kcat waits for each result before it sends the next record.
  [ "$batch" = 1 ] && queue=(-X queue.buffering.max.messages=1)
  records "$records" | kcat -P -t "$topic" -K: -H from=matrix -z "$codec" -vvv "${queue[@]}" \
    -X enable.idempotence=$idempotent -X batch.num.messages="$batch" -X linger.ms=20 -X retry.backoff.ms=10 \
    -X max.in.flight=1 -X message.timeout.ms=200000 2>&1 | to_json "$topic" "$records" || true
}

consume() {
  local line='{"topic":"%t","partition":%p,"offset":%o,"key":"%k","header":"%h"}\n'
  command kcat -b "$KAFKA_BOOTSTRAP_SERVERS" -G "$2" -X auto.offset.reset=earliest -X auto.commit.interval.ms=100 \
    -E -u -q -f "$line" "${security[@]}" "$1" </dev/null > >(sed -u 's/"header":"from=/"header":"/') &
  cat >/dev/null
  kill $!
  wait
}

administer() {
  kcat -P -t "$1" <<<"the first record" 2>/dev/null
  local described listed
  described=$(command kcat -b "$KAFKA_BOOTSTRAP_SERVERS" -L)
  listed=$(sed -n 's/^ *topic \("[^"]*"\) with .*/\1/p' <<<"$described" | paste -sd,)
  printf '{"version":"%s","listed":[%s],"partitions":%d}\n' \
    "$(command kcat -V | sed -n 's/^Version \([0-9.]*\) (.*librdkafka \([0-9.]*\).*/\1 (librdkafka \2)/p')" \
    "$listed" "$(sed -n "s/^ *topic \"$1\" with \([0-9]*\) partitions.*/\1/p" <<<"$described")"
}

case $1 in
  produce) for job in "${@:2}"; do produce "$job"; done ;;
  consume) consume "$2" "$3" ;;
  admin) administer "$2" ;;
esac
