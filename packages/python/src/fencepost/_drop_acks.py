"""The option --drop-acks of pytest. It reports the start and the end of each test to a broker, which judges them."""

from __future__ import annotations

import json
import os
import re
from collections.abc import Generator, Iterator
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlencode

import pytest
from _pytest import runner

from fencepost import Fencepost, FencepostError, _in_sweep, _request

PLUGIN = "fencepost-drop-acks"

# How long the end of a test or of the suite waits for a client that still has to retry.
WAIT = "5s"

# Only one broker can have such an address or directory, so the workers of pytest-xdist share it.
EXCLUSIVE_FLAG = re.compile(r"--(listen|http|registry-listen|data)(=|$)")

# The variable with the URL of the shared broker. A worker needs it before it can receive anything from the controller.
SHARED_BROKER = "FENCEPOST_SHARED_HTTP"


def start(config: pytest.Config) -> None:
    """Starts the broker and registers the hooks, at most once. A sweep has its own broker and judges the whole run."""
    if _in_sweep() or config.pluginmanager.has_plugin(PLUGIN):
        return
    flags = config.getini("fencepost_flags")
    is_shared = any(EXCLUSIVE_FLAG.match(flag) for flag in flags)
    if is_shared and SHARED_BROKER in os.environ and "PYTEST_XDIST_WORKER" in os.environ:
        config.pluginmanager.register(Suite(config, os.environ[SHARED_BROKER], owns_broker=False), PLUGIN)
        return

    try:
        broker = Fencepost(flags=["--drop-acks", *flags])
    except (FencepostError, OSError) as e:
        raise pytest.UsageError(f"fencepost: {e}") from None
    config.add_cleanup(broker._stop)
    variables = {
        "KAFKA_BOOTSTRAP_SERVERS": broker.bootstrap_servers,
        "FENCEPOST_HTTP": broker.http,
        "KAFKA_SSL_CA_LOCATION": broker.ca_file,
        "SCHEMA_REGISTRY_URL": broker.registry_url,
        SHARED_BROKER: broker.http if is_shared else None,
    }
    environment = pytest.MonkeyPatch()
    config.add_cleanup(environment.undo)
    for name, value in variables.items():
        if value:
            environment.setenv(name, value)
    config.pluginmanager.register(Suite(config, broker.http, owns_broker=True), PLUGIN)


@dataclass
class Attempt:
    """One run of a test."""

    failed: bool = False
    """Whether the test has failed or was skipped by itself."""

    report: pytest.TestReport | None = None
    """The report of the test's call, or of its setup if there was no call. It is None once pytest has logged it."""

    finding: str | None = None
    """The broker's text, if its verdict on the test is not ok."""


class Suite:
    """The hooks of one process: pytest itself, the controller of pytest-xdist, or one of its workers."""

    def __init__(self, config: pytest.Config, http: str, owns_broker: bool) -> None:
        self.config, self.http, self.owns_broker = config, http, owns_broker
        self.attempt = Attempt()
        self.has_tests = self.has_deselected = False
        self.parts: list[dict[str, Any]] = []
        self.verdict: dict[str, Any] | None = None

    @pytest.fixture(autouse=True)
    def _fencepost_test(self, request: pytest.FixtureRequest) -> Iterator[None]:
        """Surrounds a test and its own fixtures. Those with a wider scope serve many tests, so they count for the suite."""
        item = request.node
        name = item.nodeid if self.owns_broker else f"{item.nodeid} ({os.environ['PYTEST_XDIST_WORKER']})"
        marker = next((mark for mark in item.iter_markers() if mark.name in ("drop_acks", "keep_acks")), pytest.mark.drop_acks.mark)
        if marker.args:
            pytest.fail(f"the marker {marker.name} takes no positional arguments", pytrace=False)
        query = urlencode({"name": name, "alone": json.dumps(marker.name == "keep_acks")})
        try:
            _request(self.http, "POST", f"/tests?{query}", json.dumps(marker.kwargs) if marker.kwargs else "")
        except FencepostError as e:
            raise pytest.fail.Exception(f"fencepost: {e}", pytrace=False) from None
        yield
        query = urlencode({"name": name, "wait": WAIT, "language": "python", "failed": json.dumps(self.attempt.failed)})
        try:
            verdict = _request(self.http, "DELETE", f"/tests?{query}")
        except FencepostError as e:
            verdict = without_verdict(e)
        if not verdict["ok"]:
            self.attempt.finding = verdict["text"].rstrip()

    def pytest_runtest_protocol(self, item: pytest.Item, nextitem: pytest.Item | None) -> bool:
        """Logs the reports of a test only after its teardown, because a fixture often flushes the producer there."""
        for other in reversed(item.ihook.pytest_runtest_protocol.get_hookimpls()):
            # Only the first plugin that returns a result runs a test. One such as pytest-rerunfailures must keep its turn.
            is_alternative = other.plugin not in (self, runner) and not (other.wrapper or other.hookwrapper)
            arguments = {"item": item, "nextitem": nextitem}
            if is_alternative and other.function(*(arguments[name] for name in other.argnames)) is not None:
                return True
        item.ihook.pytest_runtest_logstart(nodeid=item.nodeid, location=item.location)
        for report in runner.runtestprotocol(item, log=False, nextitem=nextitem):
            item.ihook.pytest_runtest_logreport(report=report)
        item.ihook.pytest_runtest_logfinish(nodeid=item.nodeid, location=item.location)
        return True

    @pytest.hookimpl(wrapper=True, tryfirst=True)
    def pytest_runtest_setup(self) -> Generator[None, Any, Any]:
        self.attempt = Attempt()
        return (yield)

    @pytest.hookimpl(wrapper=True, tryfirst=True)
    def pytest_runtest_makereport(self, item: pytest.Item, call: pytest.CallInfo[None]) -> Generator[None, Any, pytest.TestReport]:
        report: pytest.TestReport = yield
        if call.when == "teardown":
            self.show_finding(item, report)
            return report
        self.attempt.failed |= call.excinfo is not None
        self.attempt.report = report
        return report

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        self.has_tests = True
        if report is self.attempt.report:
            self.attempt.report = None  # another plugin runs the tests, and does not wait for the teardown

    def show_finding(self, item: pytest.Item, teardown: pytest.TestReport) -> None:
        """Fails the call of a test with the broker's text, or its teardown if it is too late for that."""
        finding, report = self.attempt.finding, self.attempt.report
        if finding is None:
            return
        if report is None:
            if teardown.failed or self.attempt.failed:
                teardown.sections.append(("fencepost at teardown", finding))  # pytest shows only sections with this word
            else:
                teardown.outcome, teardown.longrepr = "failed", finding
        elif self.attempt.failed:
            report.sections.append(("fencepost", finding))
        else:
            # The hook applies markers such as xfail.
            failure = pytest.CallInfo.from_call(lambda: pytest.fail(finding, pytrace=False), "call")
            failure.start, failure.stop, failure.duration = report.start, report.stop, report.duration
            report.__dict__ = item.ihook.pytest_runtest_makereport(item=item, call=failure).__dict__

    def pytest_deselected(self, items: list[pytest.Item]) -> None:
        self.has_deselected |= bool(items)

    @pytest.hookimpl(optionalhook=True)
    def pytest_testnodedown(self, node: Any) -> None:
        """Collects the result of a worker of pytest-xdist. A worker that crashed has none, and fails the run anyway."""
        output = getattr(node, "workeroutput", {})
        self.has_deselected |= output.get("fencepost_deselected", False)
        if "fencepost_verdict" in output:
            self.parts.append(output.pop("fencepost_verdict"))

    @pytest.hookimpl(trylast=True)
    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        output = getattr(self.config, "workeroutput", None)
        if output is not None:
            output["fencepost_deselected"] = self.has_deselected
            if self.owns_broker:
                output["fencepost_verdict"] = self.end(session)
            return
        if not self.has_tests or self.config.getoption("setuponly", False):
            return  # as with --collect-only or --fixtures
        self.verdict = self.end(session)
        if not self.verdict["ok"] and session.exitstatus == pytest.ExitCode.OK:
            session.exitstatus = pytest.ExitCode.TESTS_FAILED

    def end(self, session: pytest.Session) -> dict[str, Any]:
        """Returns the verdict of the suite, including the results of the workers."""
        partial = session.exitstatus != pytest.ExitCode.OK or self.is_selection()
        try:
            for part in self.parts:
                if part.get("is_missing"):
                    return part
                _request(self.http, "POST", "/suite/parts", json.dumps(part))
            verdict: dict[str, Any] = _request(self.http, "POST", f"/suite/end?wait={WAIT}&language=python&partial={json.dumps(partial)}")
        except FencepostError as e:
            return without_verdict(e)
        return verdict

    def is_selection(self) -> bool:
        """Reports whether the user has selected only some tests, by their names or paths."""
        config = self.config
        if self.has_deselected or config.getoption("lf", False):
            return True
        if config.args_source == pytest.Config.ArgsSource.TESTPATHS:
            return False
        given = [(config.invocation_params.dir / path).resolve() for path in config.args]
        all_tests = [(config.rootpath / path).resolve() for path in config.getini("testpaths") or ["."]]
        return not all(any(tests.is_relative_to(path) for path in given) for tests in all_tests)

    def pytest_terminal_summary(self, terminalreporter: Any) -> None:
        if self.verdict is None:
            return
        if not self.verdict["ok"]:
            terminalreporter.write_sep("=", "fencepost", red=True, bold=True)
        terminalreporter.write_line(self.verdict["text"].rstrip())


def without_verdict(error: FencepostError) -> dict[str, Any]:
    """Returns a failure for a broker that has ended or has rejected a request."""
    return {"ok": False, "text": f"fencepost: no verdict: {error}", "is_missing": True}
