"""Reads orders and writes invoices in Protobuf, at least once. With --commit-first it loses an order in a crash."""

import os
import sys

from confluent_kafka import Consumer, Producer
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from shop.order_pb2 import Invoice, Order

registry = SchemaRegistryClient({"url": os.environ["SCHEMA_REGISTRY_URL"]})
deserialize = ProtobufDeserializer(Order, schema_registry_client=registry)
serialize = ProtobufSerializer(Invoice, registry)

kafka = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]}
consumer = Consumer({**kafka, "group.id": "invoicing", "auto.offset.reset": "earliest", "enable.auto.commit": False})
producer = Producer({**kafka, "enable.idempotence": True})
commit_first = "--commit-first" in sys.argv


def end_on_error(error, _message):
    if error:
        sys.exit(f"cannot write an invoice: {error}")


consumer.subscribe(["orders"])
while True:
    message = consumer.poll(1)
    if message is None or message.error() or message.value() is None:
        continue
    order = deserialize(message.value(), SerializationContext("orders", MessageField.VALUE))
    invoice = serialize(Invoice(order_id=order.id, total=order.total), SerializationContext("invoices", MessageField.VALUE))
    if commit_first:
        consumer.commit(message=message, asynchronous=False)
    producer.produce("invoices", invoice, on_delivery=end_on_error)
    producer.flush()
    if not commit_first:
        consumer.commit(message=message, asynchronous=False)
