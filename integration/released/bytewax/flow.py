"""Writes an invoice for each order, with Bytewax's own source and sink."""

import json
import os
from typing import Any

import bytewax.operators as op
from bytewax.connectors.kafka import KafkaSink, KafkaSinkMessage, KafkaSource
from bytewax.dataflow import Dataflow


def invoice(message: Any) -> KafkaSinkMessage[bytes | None, bytes | None]:
    order = json.loads(message.value)
    return KafkaSinkMessage(None, json.dumps({"order": order["id"], "cents": order["cents"]}).encode())


brokers = os.environ["KAFKA_BOOTSTRAP_SERVERS"].split(",")
flow = Dataflow("billing")
orders = op.input("orders", flow, KafkaSource(brokers, ["orders"]))
op.output("invoices", op.map("invoice", orders, invoice), KafkaSink(brokers, "invoices"))
