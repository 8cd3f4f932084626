"""Takes orders at POST /orders. Each becomes a row in PostgreSQL and an event in the topic orders.

    PORT=8000 python3 api.py [--wrong]

The wrong version commits the row, and then sends the event. If it dies in between, the order is never shipped.
The right version commits the event with the row, to the table outbox. A relay sends it from there.
"""

import logging
import os
import sys
import threading
import time

import psycopg
import uvicorn
from confluent_kafka import KafkaError, KafkaException, Producer
from fastapi import FastAPI
from pydantic import BaseModel

WRONG = "--wrong" in sys.argv
DATABASE_URL = os.environ["DATABASE_URL"]

app = FastAPI()
producer = Producer({"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"], "enable.idempotence": True})


class Order(BaseModel):
    ref: str
    cents: int


@app.post("/orders", status_code=201)
def create_order(order: Order) -> Order:
    with psycopg.connect(DATABASE_URL) as db:  # one transaction
        db.execute("insert into orders values (%s, %s)", (order.ref, order.cents))
        if not WRONG:
            db.execute("insert into outbox (key, value) values (%s, %s)", (order.ref, order.model_dump_json()))
    if WRONG:
        send(order.ref, order.model_dump_json())
    return order


def send(key: str, value: str) -> None:
    """Returns when the broker has acknowledged the event."""
    results: list[KafkaError | None] = []
    producer.produce("orders", key=key, value=value, on_delivery=lambda error, _: results.append(error))
    while not results:
        producer.flush()
    if results[0]:
        raise KafkaException(results[0])


def relay() -> None:
    """Deletes a row only after its acknowledgement. So it may send an event twice, but loses none."""
    while True:
        try:
            with psycopg.connect(DATABASE_URL, autocommit=True) as db:
                while True:
                    for row, key, value in db.execute("select id, key, value from outbox order by id").fetchall():
                        send(key, value)
                        db.execute("delete from outbox where id = %s", (row,))
                    time.sleep(0.1)
        except (psycopg.Error, KafkaException) as error:
            if isinstance(error, KafkaException) and error.args[0].fatal():
                logging.exception("this producer will never send again, so the process exits and is restarted")
                os._exit(1)
            logging.exception("the relay tries again")
            time.sleep(0.1)


if __name__ == "__main__":
    if not WRONG:
        threading.Thread(target=relay, daemon=True).start()
    uvicorn.run(app, host="127.0.0.1", port=int(os.environ["PORT"]), log_level="warning")
