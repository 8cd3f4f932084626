"""Charges each order at the payment API of PAYMENTS_URL, and handles every failure of that call.

python3 charges.py
"""

import http.client
import json
import os
import signal
import sys
import threading
import urllib.error
import urllib.request

from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer

BROKERS = os.environ["KAFKA_BOOTSTRAP_SERVERS"]
CHARGES_URL = os.environ["PAYMENTS_URL"] + "/charges"
dead_letters = Producer({"bootstrap.servers": BROKERS, "enable.idempotence": True})
stopping = threading.Event()


def charge(value: bytes) -> None:
    key = json.loads(value)["id"]  # A charge that is repeated with the same key counts once.
    request = urllib.request.Request(CHARGES_URL, value, {"Idempotency-Key": key})
    urllib.request.urlopen(request, timeout=5).close()


def send_dead_letter(value: bytes | None, key: bytes | None) -> KafkaError | None:
    results: list[KafkaError | None] = []
    try:
        dead_letters.produce("orders.dead-letters", value, key, on_delivery=lambda error, _: results.append(error))
    except KafkaException as rejected:  # by the client, as above its own limit of the size
        results.append(rejected.args[0])
    dead_letters.flush()
    return results[0]


def set_aside(message: Message) -> bool:
    """Returns whether the dead letter is stored."""
    error = send_dead_letter(message.value(), message.key())
    if error is not None and error.code() == KafkaError.MSG_SIZE_TOO_LARGE:
        # No retry makes it fit, so store only where the record is.
        position = f"too large: {message.topic()}-{message.partition()}@{message.offset()}"
        error = send_dead_letter(position.encode(), None)
    if error is not None:
        print("the dead letter is not stored:", error, file=sys.stderr)
    return error is None


def must_wait(error: Exception) -> bool:
    """Returns whether the error is known to be temporary, or would fail every record."""
    if isinstance(error, urllib.error.HTTPError):
        return error.code in (401, 403, 408, 429, 502, 503, 504)
    return isinstance(error, (OSError, http.client.HTTPException))  # There was no whole response.


def handle(message: Message) -> bool:
    """Returns whether the record is done, and may be committed."""
    pause, attempts_left = 0.1, 3
    while True:
        if attempts_left > 0:
            try:
                charge(message.value() or b"")
                return True
            except Exception as error:
                print("the charge failed:", repr(error), file=sys.stderr)
                if not must_wait(error):
                    attempts_left -= 1
        elif set_aside(message):
            return True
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
