"""Reports the running test to each broker of run(), so that a verdict on many tests can name the one that caused a finding."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from typing import TYPE_CHECKING
from urllib.parse import urlencode

import fencepost

if TYPE_CHECKING:
    from fencepost import Fencepost

_brokers: list[Fencepost] = []
_test: str | None = None


@contextlib.contextmanager
def labeled(broker: Fencepost) -> Iterator[None]:
    """Reports tests to a broker, beginning with the test whose fixture has started it."""
    _send("POST", broker)
    _brokers.append(broker)
    try:
        yield
    finally:
        _brokers.remove(broker)


@contextlib.contextmanager
def running(test: str) -> Iterator[None]:
    """Reports a test to the brokers."""
    outer = _test  # a test may run pytest itself
    _switch_to(test)
    try:
        yield
    finally:
        _switch_to(outer)


def _switch_to(test: str | None) -> None:
    global _test
    for broker in _brokers:
        _send("DELETE", broker)
    _test = test
    for broker in _brokers:
        _send("POST", broker)


def _send(method: str, broker: Fencepost) -> None:
    if _test is None or broker._in_sweep:
        return
    with contextlib.suppress(fencepost.FencepostError):  # the check at the end of run() reports a broker that has ended
        broker.request(method, f"/tests?{urlencode({'name': _test})}&label=true")
