"""Appends each order to the file that is its argument, and commits it."""

import asyncio
import os
import sys

from aiokafka import AIOKafkaConsumer


async def main() -> None:
    servers = os.environ["KAFKA_BOOTSTRAP_SERVERS"]
    settings = {"group_id": "mailer", "auto_offset_reset": "earliest", "enable_auto_commit": False}
    async with AIOKafkaConsumer("orders", bootstrap_servers=servers, **settings) as consumer:
        with open(sys.argv[1], "ab", buffering=0) as mails:
            async for order in consumer:
                mails.write(order.value + b"\n")
                await consumer.commit()


asyncio.run(main())
