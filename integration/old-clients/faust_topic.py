"""Creates the topic orders as Faust does it for its internal topics, and writes three records."""

import asyncio
import os

import faust


async def main() -> None:
    app = faust.App("billing", broker="kafka://" + os.environ["KAFKA_BOOTSTRAP_SERVERS"], web_enabled=False)
    orders = app.topic("orders", partitions=2, internal=True)
    await orders.declare()
    for number in range(1, 4):
        await (await orders.send(value=f"order {number}"))
    await app.producer.stop()


asyncio.run(asyncio.wait_for(main(), 60))
