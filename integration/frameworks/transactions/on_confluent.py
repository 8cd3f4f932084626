"""Writes an invoice for each order, in a transaction with its offset. After any error it exits, and starts again at the committed offsets.

python3 on_confluent.py TRANSACTIONAL_ID classic|consumer
"""

import os
import sys

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition


def main(transactional_id: str, protocol: str) -> None:
    brokers = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]}
    # If librdkafka 2.16.0 bootstraps again after a lost connection, its next send_offsets_to_transaction hangs.
    producer = Producer({**brokers, "transactional.id": transactional_id, "metadata.recovery.strategy": "none"})
    producer.init_transactions()
    group = {"group.id": "billing", "group.protocol": protocol}
    consumer = Consumer({**brokers, **group, "auto.offset.reset": "earliest", "enable.auto.commit": False})
    consumer.subscribe(["orders"])
    while True:
        message = consumer.poll(1)
        if message is None:
            continue
        if message.error():
            print(message.error(), file=sys.stderr)
            continue
        # The generation in which the record was read: the group rejects it once the partition has moved.
        generation = consumer.consumer_group_metadata()
        producer.begin_transaction()
        try:
            producer.produce("invoices", message.value(), message.key())
            producer.send_offsets_to_transaction([TopicPartition("orders", message.partition(), message.offset() + 1)], generation)
            producer.commit_transaction()
        except KafkaException as error:
            if error.args[0].txn_requires_abort():
                producer.abort_transaction()
            raise


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2])
