"""Writes an invoice for each order. FastStream publishes what the handler returns, and then commits."""

import asyncio
import os
from typing import Any

from faststream import AckPolicy, FastStream
from faststream.kafka import KafkaBroker

broker = KafkaBroker(os.environ["KAFKA_BOOTSTRAP_SERVERS"].split(","), acks="all")


# The default policy commits on a timer, whatever the handler does. This one reads the order again after an error.
@broker.subscriber("orders", group_id="billing", auto_offset_reset="earliest", ack_policy=AckPolicy.NACK_ON_ERROR)
@broker.publisher("invoices")
async def bill(order: dict[str, Any]) -> dict[str, Any]:
    return {"order": order["id"], "cents": order["cents"]}


asyncio.run(FastStream(broker).run())
