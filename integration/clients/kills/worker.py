"""The kill loop's workers on librdkafka; see programWorkers and workerRole in ../../command/kill_loop_workers_test.go."""

import itertools
import select
import sys

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition

ADDRESS, LIBRARY, ROLE = sys.argv[1:]
NAME = f"{LIBRARY}-{ROLE}"
SETTINGS = {
    "bootstrap.servers": ADDRESS,
    "client.id": NAME,
    "log_level": 2,
    "reconnect.backoff.ms": 10,
    "reconnect.backoff.max.ms": 50,
    "retry.backoff.ms": 10,
    "retry.backoff.max.ms": 50,
}


def paced_numbers():
    """Yields at most one number in a millisecond, until standard input ends."""
    return itertools.takewhile(lambda _: not select.select([sys.stdin], [], [], 0.001)[0], itertools.count())


def transactional_producer(settings):
    producer = Producer(SETTINGS | {"transactional.id": NAME, "transaction.timeout.ms": 300_000, "linger.ms": 0} | settings)
    producer.init_transactions()
    return producer


def produce():
    def delivered(error, message):
        if error:
            raise KafkaException(error)
        print(int(message.value()), message.offset())

    producer = Producer(SETTINGS | {"enable.idempotence": True, "linger.ms": 0})
    for n in paced_numbers():
        producer.produce(LIBRARY, str(n), partition=n % 2, on_delivery=delivered)
        producer.poll(0)
    producer.flush()


def transact():
    producer = transactional_producer({})
    for n in paced_numbers():
        producer.begin_transaction()
        for topic in f"{LIBRARY}-a", f"{LIBRARY}-b":
            producer.produce(topic, str(n), partition=n % 2)
        producer.flush()  # an abort would discard the records before they are sent
        if n % 5 == 0:
            producer.abort_transaction()
        else:
            producer.commit_transaction()
            print(n, -1)


def copy():
    # By default, librdkafka 2.16 discards its brokers when all are down, but keeps one as the group's coordinator. Then
    # send_offsets_to_transaction waits for that broker beyond its timeout, also with Apache Kafka (confluentinc/librdkafka#5511).
    producer = transactional_producer({"metadata.recovery.strategy": "none"})
    while True:
        consumer = Consumer(SETTINGS | {
            "group.id": NAME, "auto.offset.reset": "earliest", "enable.auto.commit": False,
            "session.timeout.ms": 6000, "heartbeat.interval.ms": 100, "fetch.wait.max.ms": 100, "fetch.error.backoff.ms": 10,
        })
        try:
            return copy_as_member(consumer, producer)
        except KafkaException as e:
            if e.args[0].code() != KafkaError.UNKNOWN_MEMBER_ID:
                raise
            producer.abort_transaction()  # the next consumer begins at the committed offsets
        finally:
            consumer.close()


def copy_as_member(consumer, producer):
    records = []
    consumer.subscribe([LIBRARY], on_revoke=lambda *_: records.clear())  # the next assignment reads them again
    for _ in paced_numbers():
        while len(records) < 500 and (record := consumer.poll(0)) is not None:
            if record.error():
                raise KafkaException(record.error())
            records.append(record)
        if not records:
            continue
        producer.begin_transaction()
        for record in records:
            producer.produce(f"{LIBRARY}-copy", record.value(), partition=record.partition())
        ends = {record.partition(): record.offset() + 1 for record in records}
        offsets = [TopicPartition(LIBRARY, partition, end) for partition, end in ends.items()]
        producer.send_offsets_to_transaction(offsets, consumer.consumer_group_metadata())
        producer.commit_transaction()
        for record in records:
            print(int(record.value()), -1)
        records.clear()


{"produce": produce, "transact": transact, "copy": copy}[ROLE]()
