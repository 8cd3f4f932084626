"""Runs pytest with --drop-acks on suites that only know KAFKA_BOOTSTRAP_SERVERS."""

import os
import subprocess
import sys

import pytest

from fencepost import binary

# The module reads the address when conftest.py imports it.
ORDERS = """
import os
from confluent_kafka import Producer

SERVERS = os.environ["KAFKA_BOOTSTRAP_SERVERS"]

def start_sending(key, idempotent=True, topic="orders", **config):
    producer = Producer({"bootstrap.servers": SERVERS, "enable.idempotence": idempotent, "retry.backoff.ms": 10, **config})
    producer.list_topics(topic, timeout=30)
    producer.produce(topic, "an order", key=key)
    return producer

def send(*args, **config):
    assert start_sending(*args, **config).flush(30) == 0
"""

HEAD = "import os, pytest\nfrom orders import SERVERS, send, start_sending\n"

RIGHT = """
def test_right(): send("o-right")
def test_without_kafka(): pass
"""

GUILTY = """
def test_guilty(): send("o-guilty", False)
"""

SUCCESS = "*dropped*acks*redelivery*"


def run(pytester: pytest.Pytester, tests: str, *args: str) -> pytest.RunResult:
    pytester.makepyfile(orders=ORDERS, test_orders=HEAD + tests)
    pytester.makeconftest("import orders")
    return pytester.runpytest_subprocess("--strict-markers", *args)


def failed(result: pytest.RunResult) -> list[str]:
    return sorted(line.split()[1].split("::")[-1] for line in result.outlines if line.startswith("FAILED test_"))


def test_right_suite(pytester: pytest.Pytester) -> None:
    pytester.makeini("[pytest]\naddopts = --drop-acks")
    result = run(pytester, RIGHT)
    result.assert_outcomes(passed=2, warnings=0)
    result.stdout.fnmatch_lines([SUCCESS])
    assert result.ret == 0


@pytest.mark.parametrize("workers", ["-n0", "-n2"])
def test_guilty_tests_fail(pytester: pytest.Pytester, workers: str) -> None:
    result = run(pytester, GUILTY + RIGHT + """
@pytest.fixture
def flushed():
    producers = []
    yield producers
    assert producers[0].flush(30) == 0

def test_guilty_teardown(flushed): flushed.append(start_sending("o-teardown", False, **{"linger.ms": 20000}))

def test_fails_anyway():
    send("o-anyway", False)
    assert "orders" == 1

@pytest.fixture
def broken():
    send("o-setup", False)
    raise ValueError("no database")

def test_broken_fixture(broken): pass

@pytest.mark.skip
def test_skipped(): pass

def test_skips_itself(): pytest.skip()
""", "--drop-acks", workers)
    result.assert_outcomes(passed=2, failed=3, errors=1, skipped=2)
    assert failed(result) == ["test_fails_anyway", "test_guilty", "test_guilty_teardown"]
    result.stdout.fnmatch_lines(["*_ test_guilty _*", "*duplicated*o-guilty*"])
    result.stdout.fnmatch_lines(["*_ test_guilty_teardown _*", "*duplicated*o-teardown*"])
    result.stdout.fnmatch_lines(["E *assert 'orders' == 1*", "*- fencepost -*", "*duplicated*o-anyway*"])
    result.stdout.fnmatch_lines(["E *no database", "*- fencepost -*", "*duplicated*o-setup*"])
    assert result.ret == 1


@pytest.mark.parametrize("workers", ["-n0", "-n2"])
def test_duplicate_outside_tests(pytester: pytest.Pytester, workers: str) -> None:
    result = run(pytester, RIGHT + """
@pytest.fixture(scope="session", autouse=True)
def seed():
    yield
    send("o-seed", False)
""", "--drop-acks", workers)
    result.assert_outcomes(passed=2)
    result.stdout.fnmatch_lines(["*= fencepost =*", "*duplicated*o-seed*"])
    assert result.ret == 1


def test_options(pytester: pytest.Pytester) -> None:
    pytester.makeini("[pytest]\nfencepost_flags = --topic orders --topic audit:3 --ignore client=test-input")
    result = run(pytester, RIGHT + """
from confluent_kafka.admin import AdminClient

def test_topic(): assert len(AdminClient({"bootstrap.servers": SERVERS}).list_topics().topics["audit"].partitions) == 3

def test_exempt_client(): send("o-2", False, **{"client.id": "test-input"})

@pytest.mark.keep_acks
def test_keeps_acks(): send("o-3", False, retries=0)

@pytest.mark.drop_acks(expect="at-least-once")
def test_at_least_once(): send("o-4", False)

@pytest.mark.fencepost(topics=["orders"], expect="nothing")
def test_own_broker(fencepost): assert fencepost.bootstrap_servers != SERVERS
""", "--drop-acks")
    result.assert_outcomes(passed=7)
    assert result.ret == 0


def test_known_duplicate(pytester: pytest.Pytester) -> None:
    result = run(pytester, "@pytest.mark.xfail(strict=True)" + GUILTY, "--drop-acks")
    result.assert_outcomes(xfailed=1)
    assert result.ret == 0


def test_another_plugin_runs_the_tests(pytester: pytest.Pytester) -> None:
    pytester.makepyfile(other="""
from _pytest.runner import runtestprotocol

def pytest_runtest_protocol(item, nextitem):
    return runtestprotocol(item, nextitem=nextitem)
""")
    result = run(pytester, GUILTY, "--drop-acks", "-p", "other")
    result.stdout.fnmatch_lines(["*ERROR at teardown of test_guilty*", "*duplicated*o-guilty*"])
    assert result.ret == 1


def test_invalid_options(pytester: pytest.Pytester) -> None:
    result = run(pytester, RIGHT, "--drop-acks", "-o", "fencepost_flags=--topik=orders")
    result.stderr.fnmatch_lines(["ERROR: fencepost: *topik*"])
    assert result.ret == pytest.ExitCode.USAGE_ERROR

    result = run(pytester, '@pytest.mark.drop_acks(expekt="nothing")\ndef test_typo(): pass\n' + RIGHT, "--drop-acks")
    result.assert_outcomes(passed=2, errors=1)
    result.stdout.fnmatch_lines(["*expekt*"])


@pytest.mark.parametrize(
    ("args", "exit_code"), [([], 1), (["."], 1), (["-n1", "-k", "other"], 0), (["test_orders.py"], 0), (["--collect-only"], 0)]
)
def test_nothing_tested(pytester: pytest.Pytester, args: list[str], exit_code: int) -> None:
    tests = 'def test_without_acks(): send("o-1", False, acks=0)\ndef test_other(): pass'
    result = run(pytester, tests, "--drop-acks", *args)
    assert result.ret == exit_code


def test_workers_share_a_fixed_address(pytester: pytest.Pytester) -> None:
    # Each test waits for the other one at a FIFO, before and after it sends.
    os.mkfifo(pytester.path / "before")
    os.mkfifo(pytester.path / "after")
    result = run(pytester, """
@pytest.mark.parametrize("mode", ["r", "w"])
def test_overlaps(mode):
    open("before", mode).close()
    send("o-" + mode, mode == "r")
    open("after", mode).close()
""", "--drop-acks", "-n2", "-o", "fencepost_flags=--listen=127.0.0.1:0")
    result.assert_outcomes(passed=2)
    for text in "duplicated*o-w", "test_overlaps?r?", "test_overlaps?w?":
        result.stdout.fnmatch_lines([f"*{text}*"])
    assert result.ret == 1


def test_broker_that_ended(pytester: pytest.Pytester, monkeypatch: pytest.MonkeyPatch) -> None:
    script = pytester.makefile(".sh", broker=f'#!/bin/sh\necho $$ >pid\nexec "{binary()}" "$@"')
    script.chmod(0o755)
    monkeypatch.setenv("FENCEPOST_BINARY", str(script))
    result = run(pytester, RIGHT + """
@pytest.fixture(scope="session", autouse=True)
def kill():
    yield
    pid = int(open("pid").read())
    os.kill(pid, 9)
    os.waitid(os.P_PID, pid, os.WEXITED | os.WNOWAIT)
""", "--drop-acks")
    result.assert_outcomes(passed=2)
    result.stdout.fnmatch_lines(["*the broker does not respond*"])
    assert result.ret == 1


def test_under_a_sweep(pytester: pytest.Pytester) -> None:
    pytester.makepyfile(orders=ORDERS, test_orders=HEAD + RIGHT)
    command = [binary(), "sweep", "--only", "produce/after/disconnect/first", "--", sys.executable, "-B", "-m", "pytest", "--drop-acks"]
    result = subprocess.run([*command, "-p", "no:cacheprovider"], capture_output=True, text=True)
    assert result.returncode == 0, result.stdout + result.stderr


def test_session_fixture_names_the_test(pytester: pytest.Pytester) -> None:
    pytester.makepyfile(orders=ORDERS, test_orders="""
import os, pytest
from fencepost import run

@pytest.fixture(scope="session")
def send():
    with run(flags=["--drop-acks"]) as broker:
        os.environ["KAFKA_BOOTSTRAP_SERVERS"] = broker.bootstrap_servers
        import orders
        yield orders.send

def test_first(send): send("o-1", False)
def test_right(send): send("o-2")
def test_third(send): send("o-3", False, "refunds")
def test_without_kafka(): pass
""")
    result = pytester.runpytest_subprocess("--tb=short")
    result.assert_outcomes(passed=4, errors=1)
    for text in "duplicated", "::test_first", "::test_third":
        result.stdout.fnmatch_lines([f"E *{text}*"])
    result.stdout.no_fnmatch_line("E *test_right*")
