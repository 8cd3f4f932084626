"""The arguments that a sweep passes to the command."""

import json
import sys
from pathlib import Path

import pytest

from fencepost import FencepostError, sweep

SCHEMA = Path(__file__).parents[3] / "internal/scenario/scenario.schema.json"
KEYS = set(json.loads(SCHEMA.read_text())["properties"]["sweep"]["properties"]) - {"command"}

# Stands in for the command. It prints its arguments, and writes a report with an outcome and a field that the package does not know.
COMMAND = """
import json, sys
args = sys.argv[1:]
report = next(arg for arg in args if arg.startswith("--report="))
with open(report.partition("=")[2], "w") as file:
    json.dump({"cells": [{"name": "api:produce/before/kill at POST /orders", "outcome": "half done"}], "later": {}}, file)
print(json.dumps([arg for arg in args if arg != report]))
"""


@pytest.fixture
def arguments(tmp_path, monkeypatch):
    command = tmp_path / "fencepost"
    command.write_text(f"#!{sys.executable}{COMMAND}")
    command.chmod(0o700)
    monkeypatch.setenv("FENCEPOST_BINARY", str(command))
    return lambda *args, **options: json.loads(sweep(*args, **options))


def test_application(arguments):
    got = arguments(requests=Path("orders.http"), process={"worker": "./worker -v", "api": "PORT={port:web} ./api"}, retry=True)
    assert got == [
        "sweep", "--exit-on-eof", "--requests=orders.http", "--process=worker=./worker -v", "--process=api=PORT={port:web} ./api",
        "--retry=true", "--",
    ]


@pytest.mark.parametrize("key", sorted(KEYS))
def test_each_key_is_a_keyword(arguments, key):
    assert arguments("./api", **{key.replace("-", "_"): {"a": "b"}}) == ["sweep", "--exit-on-eof", f"--{key}=a=b", "--", "./api"]


def test_no_program():
    with pytest.raises(FencepostError, match="missing program"):
        sweep(requests="orders.http")
