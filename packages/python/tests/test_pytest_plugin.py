"""Runs pytest on small test files that use the plugin."""

import pytest

PRODUCE = """
import pytest
from confluent_kafka import Producer

def produce(broker, idempotence=True):
    producer = Producer({"bootstrap.servers": broker.bootstrap_servers, "enable.idempotence": idempotence, "reconnect.backoff.max.ms": 100})
    producer.produce("orders", "an order", key="o-1", partition=0)
    assert producer.flush(30) == 0
"""


@pytest.fixture
def run(pytester):
    def run(test, *args):
        pytester.makepyfile(PRODUCE + test)
        return pytester.runpytest(*args)

    return run


def test_exactly_once(run):
    result = run("""
@pytest.mark.fencepost("disconnect after produce attempt=1 times=all", topics=["orders:3"])
def test_order(fencepost):
    produce(fencepost)

@pytest.mark.fencepost(topics=["orders"])
def test_fresh_state(fencepost):
    assert fencepost.request("GET", "/faults") == []
    assert fencepost.request("GET", "/events?follow=false") == []
    produce(fencepost)
""", "--strict-markers")
    result.assert_outcomes(passed=2)


def test_duplicates_fail_the_test(run):
    result = run("""
@pytest.mark.fencepost("disconnect after produce attempt=1 times=all", topics=["orders"], seed=42)
def test_order(fencepost):
    produce(fencepost, idempotence=False)
""")
    result.assert_outcomes(failed=1)
    for data in "_ test_order _", "orders", "42", "duplicated", "o-1", "enable.idempotence":
        result.stdout.fnmatch_lines([f"*{data}*"])
    result.stdout.no_fnmatch_line("E  *")  # the report comes without a traceback
    result.stdout.no_fnmatch_line("*another exception occurred*")


def test_rule_that_never_fired_fails_the_test(run):
    result = run("""
@pytest.mark.fencepost("disconnect after fetch", topics=["orders"])
def test_order(fencepost):
    produce(fencepost)
""")
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(["*_ test_order _*", "*disconnect after fetch*"])


def test_invalid_rule(run):
    result = run("""
@pytest.mark.fencepost("disconect after produce")
def test_without_the_fixture():
    pass
""")
    result.assert_outcomes(errors=1)
    result.stdout.fnmatch_lines(['*unknown action "disconect"*did you mean "disconnect"?'])


def test_expected_failure(run):
    result = run("""
@pytest.mark.fencepost("disconnect after produce attempt=1", topics=["orders"])
def test_order(fencepost):
    produce(fencepost, idempotence=False)
    with pytest.raises(AssertionError, match="duplicated"):
        fencepost.check()
""")
    result.assert_outcomes(passed=1)


def test_other_failures_show_the_verdict(run):
    result = run("""
@pytest.mark.fencepost("disconnect after produce attempt=1", topics=["orders"])
def test_order(fencepost):
    produce(fencepost, idempotence=False)
    assert "orders" == 1
""")
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(["E *assert 'orders' == 1*", "*Captured fencepost call*", "*duplicated*"])


def test_flags(run):
    result = run("""
@pytest.mark.fencepost(topics=["orders"], flags=["--tls=auto", "--sasl=app:secret"])
def test_order(fencepost):
    producer = Producer({"bootstrap.servers": fencepost.bootstrap_servers, "security.protocol": "SASL_SSL", "sasl.mechanism": "PLAIN",
        "sasl.username": "app", "sasl.password": "secret", "ssl.ca.location": fencepost.ca_file})
    producer.produce("orders", "an order")
    assert producer.flush(30) == 0
""")
    result.assert_outcomes(passed=1)


def test_broker_that_ended(run):
    result = run("""
@pytest.mark.fencepost(topics=["orders"])
def test_killed(fencepost):
    fencepost._process.kill()
    fencepost._process.wait()
    pytest.fail("the order is wrong")

@pytest.mark.fencepost(topics=["orders"])
def test_next(fencepost):
    produce(fencepost)
""")
    result.assert_outcomes(failed=1, passed=1)
    result.stdout.fnmatch_lines(["E *the order is wrong*", "*Captured fencepost call*", "the broker does not respond: *"])


def test_xdist_workers_have_their_own_broker(run, pytester):
    result = run("""
@pytest.mark.parametrize("n", range(2))
@pytest.mark.fencepost(topics=["orders"])
def test_order(fencepost, n, worker_id):
    produce(fencepost)
    open(worker_id, "w").write(fencepost.bootstrap_servers)
""", "-n2", "--dist=each")
    result.assert_outcomes(passed=4)
    assert (pytester.path / "gw0").read_text() != (pytester.path / "gw1").read_text()
