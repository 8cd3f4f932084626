"""Writes an invoice for each order, with Pathway's own connectors. The argument is the directory of its state."""

import os
import sys

import pathway as pw  # without a licence key, it sends no telemetry


class Order(pw.Schema):
    order: str
    cents: int


kafka = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]}
consumer = {**kafka, "group.id": "billing", "auto.offset.reset": "earliest"}
orders = pw.io.kafka.read(consumer, topic="orders", format="json", schema=Order, json_field_paths={"order": "/id"}, name="orders")
pw.io.kafka.write(orders, kafka, topic_name="invoices", format="json")
state = pw.persistence.Backend.filesystem(sys.argv[1])
pw.run(monitoring_level=pw.MonitoringLevel.NONE, persistence_config=pw.persistence.Config(state))
