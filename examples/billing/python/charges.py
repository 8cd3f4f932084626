"""Charges each order at the payment API of PAYMENTS_URL, and handles every failure of that call.

python3 charges.py
"""

import json
import os
import signal
import sys
import threading
import urllib.error
import urllib.request

from confluent_kafka import Consumer, KafkaError, Message, Producer

BROKERS = os.environ["KAFKA_BOOTSTRAP_SERVERS"]
dead_letters = Producer({"bootstrap.servers": BROKERS, "enable.idempotence": True})
stopping = threading.Event()


class BadRecordError(Exception):
    """No retry can make the record work."""


def charge(value: bytes) -> None:
    try:
        key = json.loads(value)["id"]  # A charge that is repeated with the same key counts once.
        request = urllib.request.Request(os.environ["PAYMENTS_URL"] + "/charges", value, {"Idempotency-Key": key})
        urllib.request.urlopen(request, timeout=5).close()
    except (ValueError, TypeError, KeyError) as error:
        raise BadRecordError(error) from error
    except urllib.error.HTTPError as error:
        if error.code in (400, 422):
            raise BadRecordError(error) from error
        raise


def set_aside(message: Message) -> None:
    results: list[KafkaError | None] = []
    dead_letters.produce(
        "orders.dead-letters", message.value(), message.key(), on_delivery=lambda error, _: results.append(error)
    )
    dead_letters.flush()
    if results != [None]:
        raise OSError(f"the dead letter is not stored: {results}")


def handle(message: Message) -> bool:
    """Returns whether the record is done, and may be committed."""
    pause = 0.1
    while True:
        try:
            try:
                charge(message.value() or b"")
            except BadRecordError:
                set_aside(message)  # It raises an error unless the dead letter is stored.
            return True
        except Exception as error:  # What is not known to be the record's fault is temporary.
            print("will retry:", error, file=sys.stderr)
        if stopping.wait(pause):
            return False  # The next start reads the record again.
        pause = min(2 * pause, 2)


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    consumer = Consumer(
        {
            "bootstrap.servers": BROKERS,
            "group.id": "charges",
            "auto.offset.reset": "earliest",
            "enable.auto.commit": False,
        }
    )
    consumer.subscribe(["orders"])
    while not stopping.is_set():
        message = consumer.poll(0.2)
        if message is None:
            continue
        if message.error():
            print(message.error(), file=sys.stderr)
        elif handle(message):
            consumer.commit(message=message, asynchronous=False)
    consumer.close()


if __name__ == "__main__":
    main()
