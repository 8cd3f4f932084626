"""The consumer and the statements that the services in Python share."""

import json
import os
from collections.abc import Callable

from confluent_kafka import Consumer

Order = dict[str, object]

MARK = "INSERT INTO inbox (order_id) VALUES (%s)"
RAISE = "UPDATE accounts SET balance = balance + %s WHERE customer = %s"


def consume(bill: Callable[[Order], None]) -> None:
    consumer = Consumer(
        {
            "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
            "group.id": "billing",
            "auto.offset.reset": "earliest",
            "enable.auto.commit": False,
        }
    )
    consumer.subscribe(["orders"])
    while True:
        message = consumer.poll(1)
        if message is not None and not message.error():
            bill(json.loads(message.value() or b""))
            consumer.commit(message=message, asynchronous=False)
