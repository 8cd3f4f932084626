"""Writes an invoice for each order, in a transaction with its offset.

python3 on_aiokafka.py TRANSACTIONAL_ID
"""

import asyncio
import os
import sys

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer


async def main(transactional_id: str) -> None:
    brokers = os.environ["KAFKA_BOOTSTRAP_SERVERS"]
    producer = AIOKafkaProducer(bootstrap_servers=brokers, transactional_id=transactional_id)
    consumer = AIOKafkaConsumer(
        "orders",
        bootstrap_servers=brokers,
        group_id="billing",
        auto_offset_reset="earliest",
        enable_auto_commit=False,
        isolation_level="read_committed",
    )
    async with producer, consumer:
        while True:
            for partition, records in (await consumer.getmany(timeout_ms=1000)).items():
                async with producer.transaction():
                    for record in records:
                        await producer.send_and_wait("invoices", record.value, record.key or b"")
                    await producer.send_offsets_to_transaction({partition: records[-1].offset + 1}, "billing")


if __name__ == "__main__":
    asyncio.run(main(sys.argv[1]))
