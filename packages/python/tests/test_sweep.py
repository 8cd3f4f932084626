"""The options and the notes of a sweep."""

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
    with pytest.warns(FencepostWarning, match=r"cannot drop.*\(--forbid teardown\)") as caught:
        sweep_with_note()
    assert [warning.filename for warning in caught] == [__file__]


@pytest.mark.filterwarnings("ignore::fencepost.FencepostWarning")
def test_baseline(tmp_path):
    assert "none was run" in sweep_with_note(list=True)
    sweep_with_note(report=tmp_path / "known.json", repeat=2)
    assert '"runs": 2' in (tmp_path / "known.json").read_text()
    assert "neither sweep has a bug" in sweep_with_note(baseline=tmp_path / "known.json")


def test_forbidden_note():
    with pytest.raises(AssertionError, match=r"(?s)^[^\n]*forbid.*cannot drop.*FAILED"):
        sweep_with_note(forbid="teardown")
