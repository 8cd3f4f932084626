"""Appends each order to the file that is its argument, and commits each poll."""

import os
import sys

from kafka import KafkaConsumer

servers = os.environ["KAFKA_BOOTSTRAP_SERVERS"]
consumer = KafkaConsumer("orders", bootstrap_servers=servers, group_id="mailer", auto_offset_reset="earliest", enable_auto_commit=False)
with open(sys.argv[1], "ab", buffering=0) as mails:
    while True:
        if polled := consumer.poll(timeout_ms=500):
            mails.writelines(order.value + b"\n" for orders in polled.values() for order in orders)
            consumer.commit()
