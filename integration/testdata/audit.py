"""Writes each order once. It repeats its audit record after a timeout, on purpose."""

import os
import sys

from confluent_kafka import KafkaError, Producer


def error_of(producer, topic, value):
    errors = []
    producer.produce(topic, value, on_delivery=lambda error, _: errors.append(error))
    producer.flush()
    return errors[0]


settings = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"], "enable.idempotence": True, "socket.timeout.ms": 2000}
orders = Producer(settings)
if any(error_of(orders, "orders", f"order-{n}") for n in range(3)):
    sys.exit(1)
audit = Producer({**settings, "delivery.timeout.ms": 5000})
while error := error_of(audit, "audit", "done"):
    if error.code() != KafkaError._MSG_TIMED_OUT:
        sys.exit(1)
