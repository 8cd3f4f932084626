"""Runs pytest on suites whose tests share fault rules."""

import pytest

SUITE = """
import pytest
from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient

RULE = "error REQUEST_TIMED_OUT after produce attempt=1 times=all"
pytestmark = pytest.mark.fencepost(%s)

def test_duplicates(fencepost):
    producer = Producer({"bootstrap.servers": fencepost.bootstrap_servers})
    producer.produce("orders", "an order", key="o-1")
    assert producer.flush(30) == 0

def test_lists(fencepost):
    AdminClient({"bootstrap.servers": fencepost.bootstrap_servers}).list_topics(timeout=30)

@pytest.mark.fencepost(RULE)
def test_own_rule(fencepost):
    test_lists(fencepost)
"""


@pytest.mark.parametrize("marker", ["RULE", 'flags=["--fault=" + RULE]'])
def test_shared_rule(pytester: pytest.Pytester, marker: str) -> None:
    pytester.makepyfile(SUITE % marker)
    result = pytester.runpytest()
    result.assert_outcomes(passed=1, failed=2, warnings=1)
    result.stdout.fnmatch_lines([
        "*_ test_duplicates _*", "*duplicated*",
        "*_ test_own_rule _*", "*error REQUEST_TIMED_OUT after produce*",
        "*warnings summary*", "*::test_lists", "*FencepostWarning*", "*expect*nothing*",
    ])


def test_flags_without_effect(pytester: pytest.Pytester) -> None:
    pytester.makepyfile(SUITE % 'flags=["--fault=drop after fetch", "--topic=audit:3"]')
    result = pytester.runpytest("-k", "duplicates")
    result.assert_outcomes(passed=1, warnings=2)
    result.stdout.fnmatch_lines(["*--topic audit*", "*drop after fetch*"])
    pytester.runpytest("-k", "duplicates", "-Werror::fencepost.FencepostWarning").assert_outcomes(passed=1)


SESSION = """
import pytest
from fencepost import run

@pytest.fixture(scope="session")
def bootstrap_servers():
    with run(flags=["--fault=drop after produce"]) as broker:
        yield broker.bootstrap_servers

def test_settings(bootstrap_servers):
    assert ":" in bootstrap_servers
"""


def test_selected_test_sends_nothing(pytester: pytest.Pytester) -> None:
    pytester.makepyfile(SESSION)
    result = pytester.runpytest("-k", "settings")
    result.assert_outcomes(passed=1, warnings=2)
    result.stdout.fnmatch_lines(["*expect*nothing*", "*drop after produce*"])
