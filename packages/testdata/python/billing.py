"""Writes a ledger row and an invoice for each order. BUG is commits-first, bills-twice or empty."""

import json
import os
import sqlite3
import sys

from confluent_kafka import Consumer, Producer, TopicPartition

bug = os.environ.get("BUG")
db = sqlite3.connect(sys.argv[1], isolation_level=None)
db.execute(f"create table if not exists ledger (order_id text {'' if bug == 'bills-twice' else 'unique'})")
broker = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]}
producer = Producer({**broker, "transactional.id": "billing"})
producer.init_transactions()
consumer = Consumer({**broker, "group.id": "billing", "auto.offset.reset": "earliest", "enable.auto.commit": False})
consumer.subscribe(["orders"])

while True:
    order = consumer.poll(1)
    if order is None or order.error():
        continue
    if bug == "commits-first":
        consumer.commit(order, asynchronous=False)
    order_id = json.loads(order.value())["id"]
    db.execute("insert or ignore into ledger values (?)", [order_id])
    producer.begin_transaction()
    producer.produce("invoices", "please pay", key=order_id)
    if producer.flush() == 0 and bug != "commits-first":
        position = TopicPartition("orders", order.partition(), order.offset() + 1)
        producer.send_offsets_to_transaction([position], consumer.consumer_group_metadata())
    producer.commit_transaction()
