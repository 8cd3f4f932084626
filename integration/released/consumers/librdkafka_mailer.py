"""Appends each order to the file that is its argument, and commits it."""

import os
import sys

from confluent_kafka import Consumer

consumer = Consumer(
    {
        "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
        "group.id": "mailer",
        "auto.offset.reset": "earliest",
        "enable.auto.offset.store": False,
        "auto.commit.interval.ms": 1000,
    }
)
consumer.subscribe(["orders"])
with open(sys.argv[1], "ab", buffering=0) as mails:
    while True:
        order = consumer.poll(0.2)
        if order is not None and not order.error():
            mails.write(order.value() + b"\n")
            consumer.store_offsets(order)
