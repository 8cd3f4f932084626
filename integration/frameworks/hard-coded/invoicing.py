"""Writes an invoice for each order, at a broker whose address is in its code. With --early it commits before it writes."""

import sys

from kafka import KafkaConsumer, KafkaProducer

BROKERS = "localhost:9092"


def main(early: bool) -> None:
    producer = KafkaProducer(bootstrap_servers=BROKERS)
    consumer = KafkaConsumer(
        "orders", bootstrap_servers=BROKERS, group_id="billing", auto_offset_reset="earliest", enable_auto_commit=False
    )
    while True:
        records = [record for batch in consumer.poll(1000).values() for record in batch]
        if records and early:
            consumer.commit()
        for record in records:
            producer.send("invoices", record.value or b"", record.key).get()
        if records:
            consumer.commit()


if __name__ == "__main__":
    main(early="--early" in sys.argv)
