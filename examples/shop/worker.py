"""Writes a row of the table shipments for each event of the topic orders."""

import json
import os
import sys

import psycopg
from confluent_kafka import Consumer
from failures import must_wait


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
            # An event may come twice: from the relay, or after a restart of the worker.
            db.execute("insert into shipments values (%s) on conflict do nothing", (order["ref"],))
        except Exception as error:
            if db.broken:
                raise  # The next start reads the event again.
            if isinstance(error, psycopg.Error) and must_wait(error.sqlstate):
                raise
            print("setting an event aside:", repr(error), file=sys.stderr)
            db.execute("insert into dead_letters values (%s)", (message.value(),))
        consumer.commit(message=message, asynchronous=False)


if __name__ == "__main__":
    main()
