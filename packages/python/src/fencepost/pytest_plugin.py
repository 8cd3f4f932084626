"""The fixture and the marker fencepost for pytest, and the option --drop-acks."""

from __future__ import annotations

from collections.abc import Generator, Iterator
from typing import Any

import pytest

from fencepost import Fencepost, FencepostError, _drop_acks, _labels, _start_arguments

BROKER = pytest.StashKey[Fencepost]()


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.getgroup("fencepost").addoption(
        "--drop-acks",
        action="store_true",
        help="start a Kafka broker, set KAFKA_BOOTSTRAP_SERVERS, drop the first ack of each batch, "
        "and fail each test that then duplicates or loses a record",
    )
    parser.addini("fencepost_flags", "further flags for the broker of --drop-acks, such as --topic=orders:3", type="args")


@pytest.hookimpl(tryfirst=True)
def pytest_load_initial_conftests(early_config: pytest.Config) -> None:
    """Starts the broker before a conftest.py, or a plugin such as pytest-django, imports code that reads its address."""
    if early_config.known_args_namespace.drop_acks:
        _drop_acks.start(early_config)


def pytest_configure(config: pytest.Config) -> None:
    if config.option.drop_acks:
        _drop_acks.start(config)  # if a conftest.py has loaded this plugin, the hook above did not run
    config.addinivalue_line("markers", "keep_acks: under --drop-acks, this test keeps its acks and is not judged")
    config.addinivalue_line("markers", "drop_acks(expect, ignore, identity, strict): under --drop-acks, change what passes in this test")
    config.addinivalue_line(
        "markers",
        "fencepost(*faults, topics=[], flags=[], **scenario): run the test with a Kafka broker that has these fault rules and topics, "
        "and fail it unless every record was written exactly once and every rule fired; expect, strict, ignore and identity change the check",
    )


@pytest.fixture(scope="session")
def _fencepost_brokers() -> Iterator[dict[Any, Fencepost]]:
    """The brokers of this process, by what cannot change: their number, seed, flags and registry."""
    brokers: dict[Any, Fencepost] = {}
    yield brokers
    for broker in brokers.values():
        broker.close()


@pytest.fixture
def fencepost(request: pytest.FixtureRequest, _fencepost_brokers: dict[Any, Fencepost]) -> Fencepost:
    """A Kafka broker that has only the topics and fault rules of the marker fencepost.

    Only the closest marker counts, so a test with its own gets nothing from that of its class or module.
    """
    marker = request.node.get_closest_marker("fencepost") or pytest.mark.fencepost().mark
    scope = "test" if marker in request.node.own_markers else "class"
    scenario = dict(marker.kwargs)
    fixed = _start_arguments(scenario.pop("flags", ()), scenario)
    try:
        if fixed not in _fencepost_brokers or _fencepost_brokers[fixed].has_ended():
            _fencepost_brokers[fixed] = Fencepost(*fixed)
        broker = _fencepost_brokers[fixed]
        broker._reset(f"/scenario?scope={scope}", marker.args, scenario)
    except FencepostError as e:
        raise pytest.fail.Exception(str(e), pytrace=False) from None
    request.node.stash[BROKER] = broker
    return broker


@pytest.fixture(autouse=True)
def _fencepost_marker(request: pytest.FixtureRequest) -> None:
    """Gives a broker also to a test that has the marker and not the fixture."""
    if request.node.get_closest_marker("fencepost"):
        request.getfixturevalue("fencepost")


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item: pytest.Item) -> Generator[None, Any, Any]:
    with _labels.running(item.nodeid):
        return (yield)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None, Any, Any]:
    """Checks the verdict as a part of the test, so that the test fails, and not its teardown."""
    try:
        result = yield
    except (Exception, pytest.fail.Exception):
        broker = item.stash.get(BROKER, None)
        if broker and not broker.check_failed and not broker._in_sweep:
            try:
                report = broker.request("GET", "/verdict?final=true&test=true&language=python")["text"]
            except FencepostError as e:
                report = str(e)
            item.add_report_section("call", "fencepost", report)
        raise
    broker = item.stash.get(BROKER, None)
    if broker:
        try:
            broker._check_at_end()
        except (AssertionError, FencepostError) as e:
            raise pytest.fail.Exception(str(e), pytrace=False) from None
    return result
