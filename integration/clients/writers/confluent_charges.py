"""Charges each order of the topic orders, and commits it.

With "relay", it sends the order to the topic charges and waits for the acknowledgement. With "add" and "set", it keeps the charge in a
file of a directory. "add" has the mistake: it charges an order again that it reads again.
"""

import json
import os
import signal
import sys
import threading
from pathlib import Path

from confluent_kafka import Consumer, Producer

how = sys.argv[1]
broker = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]}
consumer = Consumer({**broker, "group.id": "billing", "auto.offset.reset": "earliest", "enable.auto.commit": False})
consumer.subscribe(["orders"])
producer = Producer({**broker, "enable.idempotence": True}) if how == "relay" else None
stopping = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: stopping.set())

while not stopping.is_set():
    message = consumer.poll(0.2)
    if message is None or message.error():
        continue
    order = json.loads(message.value())
    if producer is not None:
        producer.produce("charges", message.value())
        while producer.flush(0.2) > 0:
            if stopping.is_set():
                os._exit(0)
    else:
        charge = Path(sys.argv[2], order["id"] + ".json")
        if how == "add" and charge.exists():
            order["cents"] += json.loads(charge.read_text())["cents"]
        charge.write_text(json.dumps(order) + "\n")
    consumer.commit(message, asynchronous=False)
consumer.close()
