"""Writes a ledger row to SQLite for each order.

    python3 billing.py DATABASE [--wrong]

The wrong version commits the offset first. If it dies before the row is written, nobody reads the order again.
"""

import json
import os
import sqlite3
import sys

from confluent_kafka import Consumer


def bill(db: sqlite3.Connection, value: bytes) -> None:
    order = json.loads(value)
    with db:  # An order that is read again after a restart has its row already.
        db.execute("insert or ignore into ledger values (?, ?)", (order["id"], order["cents"]))


def main(database: str, wrong: bool) -> None:
    db = sqlite3.connect(database)
    db.execute("create table if not exists ledger (order_id text primary key, cents integer)")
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
        if message is None:
            continue
        if message.error():
            print(message.error(), file=sys.stderr)
        elif wrong:
            consumer.commit(message=message, asynchronous=False)
            bill(db, message.value() or b"")
        else:
            bill(db, message.value() or b"")
            consumer.commit(message=message, asynchronous=False)


if __name__ == "__main__":
    main(sys.argv[1], wrong="--wrong" in sys.argv)
