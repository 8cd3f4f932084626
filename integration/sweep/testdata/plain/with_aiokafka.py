import asyncio
import os

from aiokafka import AIOKafkaProducer


async def main() -> None:
    async with AIOKafkaProducer(
        bootstrap_servers=os.environ["KAFKA_BOOTSTRAP_SERVERS"],
        # SETTINGS
    ) as producer:
        for n in range(3):
            await producer.send_and_wait("orders", key=b"o-%d" % n, value=b"order %d" % n)


asyncio.run(main())
