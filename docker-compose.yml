# The producer loses the first acknowledgement of every batch and sends the batch again. The
# consumer then reads every record once. See docs/running-broker.md#docker.
# Start it with "docker compose up --build --force-recreate", because a running broker keeps its records.

x-kcat: &kcat
  image: edenhill/kcat:1.7.1
  entrypoint: ["/bin/sh", "-e", "-o", "pipefail", "-c"]

services:
  broker:
    build: .
    # Clients connect to the address that the broker advertises, so there is one listener for
    # the containers and one for the host.
    command:
      - --listen=0.0.0.0:29092=broker:29092
      - --listen=0.0.0.0:9092=127.0.0.1:${KAFKA_PORT:-9092}
      - --http=0.0.0.0:9644
      - --brokers=${BROKERS:-1}
      - --topic=orders
      - --fault=${FAULT:-disconnect after produce topic=orders attempt=1 times=all}
      - --seed=42
    ports:
      - "127.0.0.1:${KAFKA_PORT:-9092}:9092"
      # Of brokers 2 and 3. On the host their ports have to follow the first one, too.
      - "127.0.0.1:${KAFKA_PORT_2:-9093}:9093"
      - "127.0.0.1:${KAFKA_PORT_3:-9094}:9094"
      - "127.0.0.1:${HTTP_PORT:-9644}:9644"
    healthcheck:
      test: ["CMD", "/fencepost", "faults"]
      interval: 2s
      retries: 15

  producer:
    <<: *kcat
    depends_on:
      broker:
        condition: service_healthy
    # Sends 100 records in 10 batches. -E continues after an error, debug=msg logs each batch, and
    # awk shortens the log. Then the container waits, because up --abort-on-container-exit stops
    # all containers when the first one ends.
    command:
      - |
        seq 100 | sed 's/^/order /' |
        kcat -P -E -b broker:29092 -t orders \
          -X client.id=producer -X enable.idempotence=${IDEMPOTENCE:-true} \
          -X batch.num.messages=10 -X linger.ms=100 -X max.in.flight=1 \
          -X reconnect.backoff.ms=50 -X reconnect.backoff.max.ms=200 \
          -X debug=msg 2>&1 |
        awk '/MessageSet with|^% / {
          sub(/.*]: /, "")
          sub(/[^(]*MsgId [0-9]+, /, "")
          sub(/: verify that .* authentication/, "")
          print; fflush()
        }'
        touch /tmp/done
        trap 'exit 0' TERM INT
        sleep 86400 & wait
    tmpfs: /tmp # so that /tmp/done is gone when the container starts again
    healthcheck:
      test: ["CMD-SHELL", "test -f /tmp/done"]
      interval: 1s
      retries: 600

  consumer:
    <<: *kcat
    depends_on:
      producer:
        condition: service_healthy
    # Reads all records, prints the verdict, and fails unless there are 100 different records.
    command:
      - |
        kcat -C -E -q -e -b broker:29092 -t orders -X client.id=consumer > /tmp/records
        awk '{ printf "%s%s", $$0, NR % 10 ? ", " : "\n" }' /tmp/records
        wget -q -O - --header 'Accept: text/plain' 'http://broker:9644/verdict?final=true'
        awk '!seen[$$0]++ { different++ }
          END {
            print NR, "records read,", different + 0, "of them different"
            exit NR != 100 || different != 100
          }' /tmp/records
