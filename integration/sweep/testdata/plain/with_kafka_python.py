import os
import sys

from kafka import KafkaProducer
from kafka.errors import KafkaTimeoutError


def connect() -> KafkaProducer:
    return KafkaProducer(
        bootstrap_servers=os.environ["KAFKA_BOOTSTRAP_SERVERS"].split(","),
        # SETTINGS
    )


producer = connect()
for n in range(3):
    while True:
        try:
            producer.send("orders", key=b"o-%d" % n, value=b"order %d" % n).get()
            break
        except KafkaTimeoutError:
            if "resends" not in sys.argv:
                raise
            producer.close(timeout=0)  # it sends nothing more after a timeout
            producer = connect()
producer.close()
