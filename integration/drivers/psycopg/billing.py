"""Raises a customer's balance for each order, with psycopg. With --wrong it commits the row of the inbox first."""

import contextlib
import json
import os
import sys

import psycopg
from confluent_kafka import Consumer

MARK = "INSERT INTO inbox (order_id) VALUES (%s)"
RAISE = "UPDATE accounts SET balance = balance + %s WHERE customer = %s"


def bill(db: psycopg.Connection, order: dict[str, object]) -> None:
    try:
        with db.pipeline() if "--pipeline" in sys.argv else contextlib.nullcontext():
            db.execute(MARK, [order["id"]])
            if "--wrong" in sys.argv:
                db.commit()
            db.execute(RAISE, [order["cents"], order["customer"]])
            db.commit()
    except psycopg.errors.UniqueViolation:
        db.rollback()


def main() -> None:
    db = psycopg.connect(os.environ["DATABASE_URL"], prepare_threshold=2)  # so statements are prepared within a run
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
            bill(db, json.loads(message.value() or b""))
            consumer.commit(message=message, asynchronous=False)


if __name__ == "__main__":
    main()
