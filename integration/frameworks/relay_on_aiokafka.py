"""Copies orders to invoices with an idempotent producer, and sends a record again after an error."""

import asyncio
import os

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer
from aiokafka.errors import KafkaError

BROKERS = os.environ["KAFKA_BOOTSTRAP_SERVERS"]


async def send(producer: AIOKafkaProducer, value: bytes) -> None:
    while True:
        try:
            await producer.send_and_wait("invoices", value)
            return
        except KafkaError as error:
            print(repr(error), flush=True)
            await asyncio.sleep(0.5)


async def main() -> None:
    consumer = AIOKafkaConsumer(
        "orders", bootstrap_servers=BROKERS, group_id="billing", auto_offset_reset="earliest", enable_auto_commit=False
    )
    async with AIOKafkaProducer(bootstrap_servers=BROKERS, enable_idempotence=True) as producer, consumer:
        async for record in consumer:
            await send(producer, record.value)
            await consumer.commit()


asyncio.run(main())
