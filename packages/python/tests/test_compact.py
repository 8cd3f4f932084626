"""Compaction on command."""

from fencepost import run


def test_compact():
    with run(topics=[{"name": "prices", "configs": {"cleanup.policy": "compact"}}], expect="nothing") as broker:
        broker.write("prices", "3", "5", key="tea")
        broker.compact("prices")
        assert [r.value for r in broker.records("prices")] == [b"5"]
