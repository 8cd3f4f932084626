"""Writes an invoice for each order, with a chain of Arroyo's strategies: transform, produce, commit."""

import json
import os
import signal
from collections.abc import Mapping

from arroyo.backends.kafka import KafkaConsumer, KafkaPayload, KafkaProducer, build_kafka_consumer_configuration
from arroyo.commit import ONCE_PER_SECOND
from arroyo.processing import StreamProcessor
from arroyo.processing.strategies import CommitOffsets, ProcessingStrategy, ProcessingStrategyFactory, Produce, RunTask
from arroyo.types import Commit, Message, Partition, Topic

kafka = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]}
producer = KafkaProducer(kafka)


def invoice(message: Message[KafkaPayload]) -> KafkaPayload:
    order = json.loads(message.payload.value)
    return KafkaPayload(None, json.dumps({"order": order["id"], "cents": order["cents"]}).encode(), [])


class Billing(ProcessingStrategyFactory[KafkaPayload]):
    def create_with_partitions(self, commit: Commit, partitions: Mapping[Partition, int]) -> ProcessingStrategy[KafkaPayload]:
        return RunTask(invoice, Produce(producer, Topic("invoices"), CommitOffsets(commit)))


consumer = KafkaConsumer(build_kafka_consumer_configuration(kafka, group_id="billing", auto_offset_reset="earliest"))
processor = StreamProcessor(consumer, Topic("orders"), Billing(), ONCE_PER_SECOND)
signal.signal(signal.SIGTERM, lambda *_: processor.signal_shutdown())
try:
    processor.run()
finally:
    producer.close().result()  # its thread would keep the process alive
