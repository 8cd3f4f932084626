"""Commits one transaction and tries to abort the next, while the fault rule "late" holds the first commit request."""

import os
import urllib.request

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition


def main() -> None:
    servers = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"], "log_level": 0}
    producer = Producer({**servers, "transactional.id": "t", "socket.timeout.ms": 1000})
    producer.init_transactions()
    producer.begin_transaction()
    producer.produce("accounts", key="wanted")
    producer.commit_transaction()  # the first request is held, and its retry succeeds
    producer.begin_transaction()
    producer.produce("accounts", key="unwanted")
    producer.flush()

    urllib.request.urlopen(os.environ["FENCEPOST_HTTP"] + "/faults/late/release", b"").close()
    reader = Consumer({**servers, "group.id": "reader", "enable.auto.commit": False, "isolation.level": "read_committed"})
    reader.assign([TopicPartition("accounts", 0, 0)])
    reader.consume(2)  # returns when the late request has committed the second record
    reader.close()

    try:
        producer.abort_transaction()
    except KafkaException as e:
        print(e.args[0].name())


main()
