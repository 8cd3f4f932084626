"""Reads orders and writes an invoice for each, both in Avro with a schema registry.

--bug duplicates  writes without a transaction, so a crash before the commit bills an order twice
--bug skips       takes every error of the deserializer for a broken record, also one of the registry
"""

import argparse
import os
import sys
from pathlib import Path
from typing import Any

from confluent_kafka import Consumer, Message, Producer
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.serialization import MessageField, SerializationContext

parser = argparse.ArgumentParser()
parser.add_argument("--bug", choices=["duplicates", "skips"])
bug = parser.parse_args().bug

# Without retries, an error of the registry ends the service, which reads the order again after its restart.
registry = SchemaRegistryClient({"url": os.environ["SCHEMA_REGISTRY_URL"], "max.retries": 0})
deserialize = AvroDeserializer(registry)
serialize = AvroSerializer(registry, Path(__file__).with_name("invoice.avsc").read_text())

# With the default strategy and one broker, librdkafka can hang in a transaction after a disconnect: see librdkafka#5511.
kafka = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"], "metadata.recovery.strategy": "none"}
consumer = Consumer({**kafka, "group.id": "invoicing", "auto.offset.reset": "earliest", "enable.auto.commit": False})
producer = Producer({**kafka, "enable.idempotence": True} if bug == "duplicates" else {**kafka, "transactional.id": "invoicing"})


def invoice_for(message: Message) -> bytes | None:
    try:
        order: Any = deserialize(message.value(), SerializationContext("orders", MessageField.VALUE))
    except Exception as error:
        if bug != "skips":
            raise
        print(f"skipping a broken order: {error}", file=sys.stderr)
        return None
    invoice = {"order_id": order["id"], "cents": order["cents"]}
    return serialize(invoice, SerializationContext("invoices", MessageField.VALUE))


def handle(message: Message) -> None:
    invoice = invoice_for(message)
    if bug == "duplicates":
        producer.produce("invoices", invoice)
        producer.flush()
        consumer.commit(message=message, asynchronous=False)
    elif invoice is not None:
        producer.begin_transaction()
        producer.produce("invoices", invoice)
        producer.send_offsets_to_transaction(consumer.position(consumer.assignment()), consumer.consumer_group_metadata())
        producer.commit_transaction()


if bug != "duplicates":
    producer.init_transactions()
consumer.subscribe(["orders"])
while True:
    message = consumer.poll(1)
    if message is not None and message.error() is None and message.value() is not None:
        handle(message)
