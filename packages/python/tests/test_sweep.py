"""The options and the notes of a sweep."""

import json
import sys

import pytest

from fencepost import FencepostWarning, sweep

PRODUCER = """
import os
from confluent_kafka import Producer
assert os.environ["DEBUG"] == "true"
producer = Producer({"bootstrap.servers": os.environ["KAFKA"], "enable.idempotence": True})
producer.produce("orders", "an order", key="o-1")
producer.flush()
"""


def sweep_with_note(**options):
    return sweep(
        [sys.executable, "-c", PRODUCER], env={"KAFKA": "{brokers}", "DEBUG": True}, teardown="echo cannot drop; exit 1",
        only="produce/after/disconnect/first", topics=["orders"], expect={"orders": "at-least-once"}, fail_fast=True, **options,
    )


def test_note_is_a_warning():
    with pytest.warns(FencepostWarning, match="--forbid teardown") as caught:
        sweep_with_note()
    assert "cannot drop" in str(caught[0].message)
    assert [warning.filename for warning in caught] == [__file__]


@pytest.mark.filterwarnings("ignore::fencepost.FencepostWarning")
def test_baseline(tmp_path):
    known, report = tmp_path / "known.json", tmp_path / "report.json"
    assert "produce/after/disconnect/first" in sweep_with_note(list=True, report=report)
    listing = json.loads(report.read_text())
    assert (len(listing["listed"]), listing["cells"]) == (1, [])
    sweep_with_note(report=known, repeat=2)
    assert json.loads(known.read_text())["cells"][0]["runs"] == 2
    assert "PASSED" in sweep_with_note(baseline=known, report=report)
    assert not json.loads(report.read_text())["baseline"]["findings"]


def test_forbidden_note():
    with pytest.raises(AssertionError, match="FAILED") as failure:
        sweep_with_note(forbid="teardown")
    failure.match(r"^.*forbid")
    failure.match("cannot drop")


def test_undecided():
    one_more_after_a_fault = PRODUCER + """
if os.environ["FENCEPOST_CELL"] != "none":
    producer.produce("orders", "a heartbeat")
    producer.flush()
"""
    program = [sys.executable, "-c", one_more_after_a_fault]
    options = {"env": {"KAFKA": "{brokers}", "DEBUG": True}, "only": "produce/after/disconnect/first", "topics": ["orders"]}
    with pytest.raises(AssertionError, match=r"^.*UNDECIDED") as failure:
        sweep(program, **options)
    failure.match("--allow wrong-count")
    assert "PASSED" in sweep(program, allow="wrong-count", **options)


LEDGER = """
import json, os, sqlite3, sys
from confluent_kafka import Consumer
db = sqlite3.connect(sys.argv[1], isolation_level=None)
db.execute("create table if not exists ledger (id text primary key not null)")
consumer = Consumer({"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"], "group.id": "ledger", "auto.offset.reset": "earliest",
                     "enable.auto.commit": False})
consumer.subscribe(["orders"])
while True:
    message = consumer.poll(0.2)
    if message is not None and not message.error():
        try:
            order = json.loads(message.value())
        except (TypeError, ValueError):
            order = None
        if order is not None:  # A rejected row halts the ledger on purpose.
            db.execute("insert into ledger values (?) on conflict (id) do nothing", [order.get("id")])
        consumer.commit(message, asynchronous=False)
"""


def test_note_of_a_bad_record_is_a_warning():
    with pytest.warns(FencepostWarning, match="--forbid blocked"):
        sweep(
            [sys.executable, "-c", LEDGER, "{dir}/ledger.db"], input={"orders": [{"id": f"o-{n}"} for n in range(6)]},
            effects='sqlite3 -cmd ".timeout 5000" {dir}/ledger.db "select id from ledger"', only="empty-object",
        )
