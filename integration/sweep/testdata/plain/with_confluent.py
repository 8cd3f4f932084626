import os
import sys

from confluent_kafka import KafkaError, Producer

settings: list[str] = [
    "bootstrap.servers=" + os.environ["KAFKA_BOOTSTRAP_SERVERS"],
    # SETTINGS
]
producer = Producer(dict(setting.split("=") for setting in settings))


def send(n: int) -> KafkaError | None:
    results = []
    producer.produce("orders", key=f"o-{n}", value=f"order {n}", on_delivery=lambda error, _: results.append(error))
    producer.flush()
    return results[0]


for n in range(3):
    while error := send(n):
        if "resends" not in sys.argv or error.code() != KafkaError._MSG_TIMED_OUT:
            sys.exit(str(error))
