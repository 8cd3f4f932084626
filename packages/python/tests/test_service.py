"""The calls for the test of a service."""

import json
import subprocess
import sys
import threading
from urllib.request import urlopen

import pytest
from confluent_kafka import Consumer, Producer

from fencepost import FencepostError, FencepostWarning, binary, run, sweep

pytestmark = pytest.mark.fencepost(topics=["orders"], expect="nothing", brokers=2)


def produce(broker, **config):
    producer = Producer({"bootstrap.servers": broker.bootstrap_servers, **config})
    producer.produce("orders", "an order", key="o-1")
    assert producer.flush(30) == 0


def test_records(fencepost):
    fencepost.write("orders", {"id": "é", "base64": 1}, b"\x00\xff", "text", None, {"base64": "AA=="}, key="o-1", headers={"h": b"\xfe"})
    records = fencepost.wait_records("orders", 5)
    assert records[0].json() == {"id": "é", "base64": 1}
    assert [r.value for r in records[1:]] == [b"\x00\xff", b"text", None, b'{"base64": "AA=="}']
    assert (records[4].key, records[4].headers, records[4].offset - records[0].offset) == (b"o-1", [("h", b"\xfe")], 4)
    with pytest.raises(FencepostError, match="gave up waiting"):
        fencepost.wait_records("orders", 6, timeout=0.05)
    with pytest.raises(FencepostError, match="partition"):
        fencepost.write("orders", "text", partition=1)


def test_group(fencepost):
    fencepost.write("orders", "an order")
    config = {"group.id": "a b/c", "auto.offset.reset": "earliest", "enable.auto.commit": False}
    consumer = Consumer({"bootstrap.servers": fencepost.bootstrap_servers, **config})
    consumer.subscribe(["orders"])
    order = consumer.poll(60)
    fencepost.wait_assigned("a b/c")
    with pytest.raises(FencepostError, match="lag 1"):
        fencepost.wait_consumed("a b/c", "orders", timeout=0.05)
    consumer.commit(order, asynchronous=False)
    fencepost.wait_consumed("a b/c", "orders")
    fencepost.rebalance("a b/c")
    fencepost.remove_members("a b/c")
    with pytest.raises(FencepostError, match="with members"):
        fencepost.rebalance("a b/c")
    consumer.close()


def test_brokers_and_holds(fencepost):
    fencepost.crash_broker(2)
    with pytest.raises(FencepostError):
        fencepost.crash_broker(2)
    fencepost.start_broker(2)
    fencepost.add_fault("hold before produce name=held")
    threading.Thread(target=produce, args=[fencepost]).start()
    fencepost.wait_fired("held")
    assert fencepost.records("orders") == []
    fencepost.release("held")
    fencepost.wait_records("orders", 1)


def test_expect_nothing_skips_only_the_last_check():
    with run(expect="nothing"):
        pass
    with run(expect="nothing") as broker:
        with pytest.raises(AssertionError, match="FAILED"):
            broker.check(wait=0.001)
        assert broker.request("GET", "/verdict?final=true")["topics"] == []


@pytest.mark.fencepost(registry=True, group_config="share.auto.offset.reset=earliest", kafka_version="3.9", expect="nothing")
def test_registry(fencepost):
    with urlopen(f"{fencepost.registry_url}/subjects") as response:
        assert json.load(response) == []
    with run(expect="nothing") as other:
        assert other.registry_url is None


def test_at_least_once():
    with run(topics=["orders"], identity="key", expect="at-least-once") as broker:
        produce(broker)
        produce(broker)


def test_undecided():
    undecided = pytest.raises(AssertionError, match="UNDECIDED")
    with undecided as failure, run("disconnect after produce", topics=["orders"]) as broker:
        produce(broker, **{"enable.idempotence": True})
        produce(broker)
    failure.match('expect="at-least-once"')


def test_doubt():
    with pytest.warns(FencepostWarning, match="orders") as caught, run(topics=["orders"]) as broker:
        produce(broker)
        produce(broker)
        [doubt] = broker.request("GET", "/verdict?final=true&language=python")["topics"][0]["doubts"]
    assert (doubt["kind"], doubt["records"]) == ("equal_records", 1)
    assert doubt["text"] in str(caught[0].message)
    assert doubt["decided_by"] in str(caught[0].message)
    with pytest.raises(AssertionError, match="strict"), run(topics=["orders"], strict=True) as broker:
        produce(broker)
        produce(broker)


def test_forked_child_does_not_keep_the_broker():
    program = """
import multiprocessing, threading, fencepost
with fencepost.run(expect="nothing"):
    multiprocessing.get_context("fork").Process(target=threading.Event().wait, daemon=True).start()
"""
    subprocess.run([sys.executable, "-c", program], check=True, timeout=60)


def test_sweep_that_cannot_run():
    with pytest.raises(FencepostError, match="no such table"):
        sweep("sh -c 'echo no such table; exit 3'", input={"orders": [{"id": "o-1"}]}, input_key="id", timeout=60, wait=1,
              topics=["orders:2"])
    with pytest.raises(FencepostError, match="unknown flag.*--efects"):
        sweep(["true"], efects="true")


def test_pytest_under_a_sweep(pytester):
    """The fault of the cell hits the first test, and the reset for the second one does not hide that."""
    pytester.makepyfile("""
        import os, pytest
        from confluent_kafka import Producer

        @pytest.mark.parametrize("key", ["o-1", "o-1", "o-2"])
        @pytest.mark.fencepost(topics=["orders"], seed=7)
        def test_order(fencepost, key):
            producer = Producer({"bootstrap.servers": fencepost.bootstrap_servers, "enable.idempotence": os.environ["IDEMPOTENCE"]})
            producer.produce("orders", "an order", key=key)
            producer.flush()
            assert {r.key for r in fencepost.records("orders")} == {key.encode()}
    """)
    command = [binary(), "sweep", "--only=produce/after/disconnect/first", "--", sys.executable, "-m", "pytest"]
    assert pytester.run("env", "IDEMPOTENCE=true", *command).ret == 0
    result = pytester.run("env", "IDEMPOTENCE=false", *command)
    assert result.ret == 1
    for data in "duplicated", "o-1", "fencepost sweep --only":
        assert data in result.stdout.str()


@pytest.mark.fencepost(broker_config="node.id=0", expect="nothing")
def test_broker_config(fencepost):
    assert [broker["id"] for broker in fencepost.request("GET", "/brokers")["brokers"]] == [0]
