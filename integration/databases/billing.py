"""Writes each order to a ledger, with the usual driver of the database whose URL is in the environment.

    python3 billing.py [--wrong]

Both versions try a failed write again. The right one names an entry after its order, so a second write changes nothing. The wrong one
makes a new name for each attempt. With Redis it has another bug: it marks the order as seen before it writes.
With OpenSearch it also ignores items that have failed.
"""

import json
import os
import sys
import time
import uuid
from urllib.parse import parse_qsl, urlencode, urlsplit
from urllib.request import Request, urlopen

from confluent_kafka import Consumer

WRONG = "--wrong" in sys.argv


def entry_of(order):
    return uuid.uuid4().hex if WRONG else order["id"]


def open_mysql(url):
    import pymysql

    at = urlsplit(url)
    db = pymysql.connect(host=at.hostname, port=at.port, user=at.username, password=at.password, database=at.path[1:])

    def write(order):
        with db.cursor() as cursor:
            cursor.execute("insert ignore into ledger values (%s, %s, %s)", (entry_of(order), order["id"], order["cents"]))
        db.commit()

    return write


def open_mongodb(url):
    import pymongo

    ledger = pymongo.MongoClient(url).get_default_database().ledger
    return lambda order: ledger.replace_one({"_id": entry_of(order)}, {"order_id": order["id"], "cents": order["cents"]}, upsert=True)


def open_redis(url):
    import redis

    db, prefix = redis.Redis.from_url(url), os.environ.get("KEY_PREFIX", "")

    def write(order):
        if not WRONG or db.setnx(f"{prefix}seen:{order['id']}", 1):
            db.hset(f"{prefix}ledger", order["id"], json.dumps(order))

    return write


def open_clickhouse(url):
    import clickhouse_driver

    db = clickhouse_driver.Client.from_url(url)
    return lambda order: db.execute("insert into ledger values", [(entry_of(order), order["id"], order["cents"])])


def open_clickhouse_http(url):
    at = urlsplit(url)
    insert = at._replace(query=urlencode([*parse_qsl(at.query), ("query", "insert into ledger format JSONEachRow")])).geturl()

    def write(order):
        row = {"entry": entry_of(order), "order_id": order["id"], "cents": order["cents"]}
        urlopen(insert, json.dumps(row).encode()).close()

    return write


def open_opensearch(url):
    def write(order):
        lines = [{"index": {"_id": entry_of(order)}}, {"order_id": order["id"], "cents": order["cents"]}]
        body = "".join(json.dumps(line) + "\n" for line in lines).encode()
        with urlopen(Request(url + "/_bulk", body, {"Content-Type": "application/x-ndjson"})) as response:
            if json.load(response)["errors"] and not WRONG:
                raise RuntimeError("an item has failed")

    return write


DRIVERS = {"mysql": open_mysql, "mongodb": open_mongodb, "redis": open_redis, "clickhouse": open_clickhouse, "http": open_clickhouse_http}


class Ledger:
    def __init__(self, url):
        self.connect = lambda: (open_opensearch if "SEARCH_URL" in os.environ else DRIVERS[urlsplit(url).scheme])(url)
        self.write = self.connect()

    def store(self, order):
        """Writes an order. If the second attempt fails too, the process ends before it commits the offset."""
        try:
            self.write(order)
        except Exception as error:  # each driver has its own classes
            print("trying again:", error, file=sys.stderr)
            time.sleep(0.1)
            self.write = self.connect()
            self.write(order)


def main():
    names = "MYSQL_URL", "MONGODB_URL", "REDIS_URL", "CLICKHOUSE_URL", "SEARCH_URL"
    ledger = Ledger(next(os.environ[name] for name in names if name in os.environ))
    consumer = Consumer(
        {
            "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
            "group.id": "billing",
            "auto.offset.reset": "earliest",
            "enable.auto.commit": False,
        }
    )
    consumer.subscribe(["orders"])
    while True:
        message = consumer.poll(1)
        if message is None or message.error():
            continue
        try:
            order = json.loads(message.value() or b"")
        except ValueError:
            print("skipping offset", message.offset(), file=sys.stderr)
        else:
            ledger.store(order)
        consumer.commit(message=message, asynchronous=False)


if __name__ == "__main__":
    main()
