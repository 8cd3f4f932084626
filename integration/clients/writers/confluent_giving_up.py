"""Writes three orders with confluent-kafka, whose delivery limit is two seconds.

The argument says what the program does when an order fails: exits, resends, logs, or aborts its transaction and repeats it.
"""

import os
import sys

from confluent_kafka import KafkaError, Producer

ATTEMPTS = 3


def send(producer: Producer, n: int) -> KafkaError | None:
    results = []
    producer.produce("orders", key=f"o-{n}", value=f"order {n}", on_delivery=lambda error, _: results.append(error))
    producer.flush()
    return results[0]


def send_in_transaction(producer: Producer, n: int) -> KafkaError | None:
    producer.begin_transaction()
    error = send(producer, n)
    if error:
        producer.abort_transaction()
    else:
        producer.commit_transaction()
    return error


def main(mode: str) -> None:
    settings = {
        "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
        "enable.idempotence": True,
        "delivery.timeout.ms": 2000,
        "reconnect.backoff.max.ms": 100,
        "log_level": 0,
    }
    if mode == "aborts":
        settings["transactional.id"] = "orders"
    producer = Producer(settings)
    if mode == "aborts":
        producer.init_transactions()
    for n in range(3):
        for _ in range(ATTEMPTS if mode in ("resends", "aborts") else 1):
            error = send_in_transaction(producer, n) if mode == "aborts" else send(producer, n)
            if not error:
                break
        if error and mode == "logs":
            print(error)
        elif error:
            sys.exit(str(error))


main(sys.argv[1])
