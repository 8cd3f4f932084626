"""With --drop-acks and pytest-rerunfailures, both tests run twice. The first then passes, and the second fails again."""

import itertools
import os

from confluent_kafka import Producer

attempts = itertools.count(1)


def send(idempotent: bool) -> None:
    producer = Producer({"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"], "enable.idempotence": idempotent})
    producer.produce("orders", "an order")
    assert producer.flush(30) == 0


def test_flaky() -> None:
    send(idempotent=True)
    assert next(attempts) == 2


def test_guilty() -> None:
    send(idempotent=False)
