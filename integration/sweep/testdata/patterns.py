"""Small programs on librdkafka, each with one pattern of real services. Usage: patterns.py NAME [VARIANT]"""

import contextlib
import gzip
import json
import os
import signal
import socket
import sys
import threading
import time
import urllib.parse
import urllib.request
import uuid
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, HTTPServer

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

BROKER = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"], "log_level": 0}
IS_WRONG = sys.argv[2:] == ["wrong"]


def subscribe(**callbacks):
    settings = {"group.id": "billing", "auto.offset.reset": "earliest", "enable.auto.commit": False, "heartbeat.interval.ms": 200}
    consumer = Consumer(BROKER | settings | {"queued.min.messages": 1 if sys.argv[1] == "hangs" else 1000})
    consumer.subscribe(["orders"], **callbacks)
    return consumer


def polls(consumer):
    """Yields a record or None, until SIGTERM."""
    stopped = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopped.set())
    while not stopped.is_set():
        record = consumer.poll(0.05)
        yield None if record is None or record.error() else record
    consumer.close()


def records(consumer):
    return (record for record in polls(consumer) if record is not None)


def commit(consumer, **what):
    try:
        consumer.commit(asynchronous=False, **what)
    except KafkaException as error:
        print("no commit:", error)


def new_producer():
    return Producer(BROKER | {"enable.idempotence": True})


def send(producer, topic, value, key=None):
    errors = []
    producer.produce(topic, value, key, on_delivery=lambda error, _: errors.append(error))
    producer.flush()
    if errors[0] is not None:
        raise KafkaException(errors[0])


def call(method, path, body):
    while True:
        try:
            return urllib.request.urlopen(urllib.request.Request(os.environ["API"] + path, body, method=method)).close()
        except OSError:
            time.sleep(0.2)


def database():
    import psycopg

    return psycopg.connect(os.environ["DATABASE_URL"], autocommit=True)


def redis():
    """Returns a function that runs a command with a reply of one line."""
    url = urllib.parse.urlsplit(os.environ["REDIS_URL"])
    stream = socket.create_connection((url.hostname, url.port)).makefile("rw", newline="")

    def run(*words):
        stream.write(f"*{len(words)}\r\n" + "".join(f"${len(str(word))}\r\n{word}\r\n" for word in words))
        stream.flush()
        return stream.readline().strip()

    if url.password:
        run("AUTH", *filter(None, [url.username, url.password]))
    return run


def serve(handle):
    class Orders(BaseHTTPRequestHandler):
        def do_POST(self):
            try:
                handle(self.rfile.read(int(self.headers["Content-Length"])))
                self.send_response(201)
            except KafkaException:
                self.send_response(503)
            self.send_header("Content-Length", "0")
            self.end_headers()

    HTTPServer(("127.0.0.1", int(os.environ["PORT"])), Orders).serve_forever()


def connects_late():
    """The first request creates the producer. The wrong program drops the event of that request."""
    producers = []

    def handle(body):
        if not producers:
            producers.append(new_producer())
            if IS_WRONG:
                return
        send(producers[0], "placed", body)

    serve(handle)


def raises_bid():
    """A request has an event only if it offers more than the one before."""
    producer, bids = new_producer(), []

    def handle(body):
        cents = json.loads(body)["cents"]
        if bids and cents > bids[-1]:
            send(producer, "placed", body)
        bids.append(cents)

    serve(handle)


def rewards():
    """Each order but the first also has a reward."""
    producer, orders = new_producer(), []

    def handle(body):
        for topic in ["placed", "audit"] if orders else ["placed"]:
            send(producer, topic, body)
        orders.append(body)

    serve(handle)


def responds_early():
    producer = new_producer()

    def handle(body):
        for topic in ("placed", "audit"):
            producer.produce(topic, body)

    serve(handle)


def restores():
    """It needs three seconds when it gets partitions back. The wrong program throws away what it polls meanwhile, and the other hangs."""
    counts, restored = [], [0]

    def assigned(_, partitions):
        if counts and len(partitions) > counts[-1]:
            restored[0] = time.monotonic() + (3 if IS_WRONG else 3600)
        counts.append(len(partitions))

    consumer, producer = subscribe(on_assign=assigned), new_producer()
    for record in records(consumer):
        if time.monotonic() >= restored[0]:
            send(producer, "invoices", record.value())
            commit(consumer, message=record)


def retries_sends():
    """The wrong program keeps a producer that has had a fatal error."""
    consumer, producer = subscribe(), new_producer()
    for record in records(consumer):
        while True:
            try:
                send(producer, "invoices", record.value())
                break
            except (KafkaException, SystemError):
                time.sleep(0.2)
                producer = producer if IS_WRONG else new_producer()
        commit(consumer, message=record)


def pool():
    """The wrong program takes the record at the committed offset for done."""
    consumer, workers, jobs, committed = subscribe(), ThreadPoolExecutor(4), {}, {}
    for record in polls(consumer):
        if record is not None:
            committed.setdefault(record.partition(), record.offset())
            jobs[record.partition(), record.offset()] = workers.submit(call, "POST", "/invoices", record.value())
            continue
        done = {at for at, job in jobs.items() if job.done()}
        for partition, start in committed.items():
            end = start + 1 if IS_WRONG and start > 0 and (partition, start + 1) in done else start
            while (partition, end) in done:
                end += 1
            if end > start:
                commit(consumer, offsets=[TopicPartition("orders", partition, end)])
                committed[partition] = end


def commits_on_timer():
    """It does not commit when its partitions are revoked."""
    consumer, producer, due = subscribe(), new_producer(), None
    for record in polls(consumer):
        if record is not None:
            send(producer, "invoices", record.value())
            due = due or time.monotonic() + 2
        if due and time.monotonic() > due:
            due = commit(consumer)


def commits_first():
    consumer = subscribe()
    for record in records(consumer):
        commit(consumer, message=record)
        call("PUT", "/invoices/" + json.loads(record.value())["id"], record.value())


def scores():
    """Its output is a file. The score is optional."""
    consumer = subscribe()
    for record in records(consumer):
        with contextlib.suppress(OSError):
            urllib.request.urlopen(os.environ["API"] + "/score", record.value()).close()
        with open(os.environ["FENCEPOST_DIR"] + "/ledger", "ab") as ledger:
            ledger.write(record.value())
        commit(consumer, message=record)


def copies_latest():
    """Once a second it sends the latest record of each key."""
    consumer, producer, latest, due = subscribe(), new_producer(), {}, time.monotonic() + 1
    for record in polls(consumer):
        if record is not None and record.key():
            latest[record.key()] = record.value()
        if time.monotonic() > due:
            for key, value in latest.items():
                if "API" in os.environ:
                    call("PUT", "/latest/" + key.decode(), value)
                else:
                    send(producer, "latest", value, key)
            if latest:
                commit(consumer)
            latest, due = {}, time.monotonic() + 1


def uploads():
    """Each poll becomes one object of gzipped JSON lines, with any unreadable record as it is."""
    consumer = subscribe()
    while True:
        if batch := [record.value() or b"" for record in consumer.consume(5, 0.3) if not record.error()]:
            if sys.argv[2:] == ["with-header"]:
                batch.insert(0, json.dumps({"last": json.loads(batch[-1])["id"], "count": len(batch)}).encode())
            call("PUT", f"/lake/{uuid.uuid4()}.jsonl.gz", gzip.compress(b"\n".join(batch)))
            commit(consumer)


def locks():
    """It marks an order under a lock, and then sends the receipt."""
    consumer, producer, rows, run = subscribe(), new_producer(), database(), redis()
    for record in records(consumer):
        order = json.loads(record.value())["id"]
        run("SET", "lock:" + order, 1, "NX", "EX", 30)
        try:
            if rows.execute("SELECT status FROM orders WHERE id = %s", [order]).fetchone()[0] != "paid":
                rows.execute("UPDATE orders SET status = 'paid' WHERE id = %s", [order])
                send(producer, "receipts", record.value())
        except KafkaException:
            consumer.seek(TopicPartition("orders", record.partition(), record.offset()))
            continue
        finally:
            run("DEL", "lock:" + order)
        commit(consumer, message=record)


def relay(query):
    def run():
        rows, producer = database(), new_producer()
        while True:
            for row, payload in rows.execute(query).fetchall():
                time.sleep(0.3)
                send(producer, "placed", payload)
                rows.execute("UPDATE outbox SET status = 'SENT' WHERE id = %s", [row])
            time.sleep(0.2)

    threading.Thread(target=run, daemon=True).start()


def store(rows, order, body):
    with rows.transaction():
        if rows.execute("INSERT INTO sales VALUES (%s) ON CONFLICT DO NOTHING", [order]).rowcount:
            rows.execute("INSERT INTO outbox (payload) VALUES (%s)", [body.decode()])


def claims():
    """Its relay never takes a claimed row again."""
    relay("UPDATE outbox SET status = 'PROCESSING' WHERE status = 'NEW' RETURNING id, payload")
    rows = database()
    serve(lambda body: store(rows, json.loads(body)["ref"], body))


def shares_outbox():
    """Its relay locks no row."""
    relay("SELECT id, payload FROM outbox WHERE status = 'NEW' ORDER BY id")
    consumer, rows = subscribe(), database()
    for record in records(consumer):
        store(rows, json.loads(record.value())["id"], record.value())
        commit(consumer, message=record)


def hangs():
    consumer, producer = subscribe(), new_producer()
    send(producer, "invoices", next(records(consumer)).value())
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    time.sleep(3600)


globals()[sys.argv[1].replace("-", "_")]()
