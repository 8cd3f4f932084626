"""Inserts each order into a table. After a failed insert, it pauses the order's partition for a second, and then resumes all."""

import os
import time

import psycopg
from confluent_kafka import Consumer, TopicPartition

servers = os.environ["KAFKA_BOOTSTRAP_SERVERS"]
consumer = Consumer({"bootstrap.servers": servers, "group.id": "billing", "auto.offset.reset": "earliest", "enable.auto.commit": False})
consumer.subscribe(["orders"])
database = psycopg.connect(os.environ["DATABASE_URL"], autocommit=True)
resume_at = None
while True:
    if resume_at is not None and time.monotonic() > resume_at:
        consumer.resume(consumer.assignment())
        resume_at = None
    order = consumer.poll(0.2)
    if order is None or order.error():
        continue
    try:
        database.execute("insert into ledger values (%s)", [order.value().decode()])
    except psycopg.OperationalError:
        position = TopicPartition(order.topic(), order.partition(), order.offset())
        consumer.seek(position)
        consumer.pause([position])
        database = psycopg.connect(os.environ["DATABASE_URL"], autocommit=True)
        resume_at = time.monotonic() + 1
        continue
    consumer.commit(order, asynchronous=False)
