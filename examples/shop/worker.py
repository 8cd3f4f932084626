"""Writes a row of the table shipments for each event of the topic orders."""

import json
import os
import sys

import psycopg
from confluent_kafka import Consumer


def main() -> None:
    db = psycopg.connect(os.environ["DATABASE_URL"], autocommit=True)
    consumer = Consumer(
        {
            "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
            "group.id": "shipping",
            "auto.offset.reset": "earliest",
            "enable.auto.commit": False,
            "allow.auto.create.topics": True,  # the worker may start before the first order
        }
    )
    consumer.subscribe(["orders"])
    while True:
        message = consumer.poll(1)
        if message is None:
            continue
        if message.error():
            print(message.error(), file=sys.stderr)
            continue
        try:
            order = json.loads(message.value() or b"")
        except ValueError as error:  # otherwise one bad event would stop all later ones
            print("skipping an event:", error, file=sys.stderr)
        else:
            # An event may come twice: from the relay, or after a restart of the worker.
            db.execute("insert into shipments values (%s) on conflict do nothing", (order["ref"],))
        consumer.commit(message=message, asynchronous=False)


if __name__ == "__main__":
    main()
