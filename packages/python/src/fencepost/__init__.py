"""Runs a Kafka broker for tests. It loses acknowledgements on purpose, and checks that every record is written exactly once."""

from __future__ import annotations

import contextlib
import http.client
import json
import os
import subprocess
import sys
import warnings
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any
from urllib.parse import quote, urlencode

from fencepost import _labels, _records
from fencepost._records import Record
from fencepost._sweep import sweep

__all__ = ["Fencepost", "FencepostError", "FencepostWarning", "Record", "run", "sweep"]


class FencepostError(Exception):
    """The broker did not start, rejected a request or does not respond."""


class FencepostWarning(UserWarning):
    """The verdict has passed and has a doubt or a warning, or a sweep has passed and has a note."""


@contextlib.contextmanager
def run(*faults: str, flags: Iterable[str] = (), **scenario: Any) -> Iterator[Fencepost]:
    """Runs a broker for a with statement, and then calls check(), unless expect is "nothing".

    The arguments are the fault rules, further flags of the command such as ["--tls=auto"], and the other keys of a scenario file,
    such as topics=["orders:3"].
    """
    with contextlib.closing(Fencepost(*_start_arguments(flags, scenario))) as broker:
        broker._reset("/scenario?scope=suite", faults, scenario)
        with _labels.labeled(broker):
            yield broker
            broker._check_at_end()


def _start_arguments(flags: Iterable[str], scenario: dict[str, Any]) -> tuple[int | None, int | None, tuple[str, ...], bool]:
    """Returns the arguments of Fencepost, which cannot change while it runs."""
    configs = scenario.get("broker_config", ())
    config_flags = [f"--broker-config={setting}" for setting in ([configs] if isinstance(configs, str) else configs)]
    return scenario.get("brokers"), scenario.get("seed"), (*flags, *config_flags), scenario.get("registry", False)


def _in_sweep() -> bool:
    """Reports whether this process runs under the command `fencepost sweep`."""
    return bool(os.environ.get("FENCEPOST_CELL") and os.environ.get("FENCEPOST_HTTP"))


class Fencepost:
    """A running broker. It ends with this process, even if this process is killed.

    Under the command `fencepost sweep` it is the broker of the sweep, with the sweep's number of brokers, seed and flags.
    """

    bootstrap_servers: str
    """The address for Kafka clients."""

    http: str
    """The URL of the web page and of the HTTP API."""

    ca_file: str | None
    """The file of the CA certificate, if the broker has the flag --tls=auto."""

    registry_url: str | None
    """The URL of the schema registry, if the broker has one."""

    check_failed: bool
    """Whether check() has failed since the last reset()."""

    def __init__(self, brokers: int | None = None, seed: int | None = None, flags: Iterable[str] = (), registry: bool = False) -> None:
        self.check_failed = self._expects_nothing = False
        self._in_sweep = _in_sweep()
        if self._in_sweep:
            if os.environ.get("PYTEST_XDIST_WORKER"):
                raise FencepostError("under a sweep all tests have one broker, so they cannot run at the same time: use pytest -n 0")
            self.bootstrap_servers, self.http = os.environ["KAFKA_BOOTSTRAP_SERVERS"], os.environ["FENCEPOST_HTTP"]
            self.ca_file, self.registry_url = os.environ.get("KAFKA_SSL_CA_LOCATION"), os.environ.get("SCHEMA_REGISTRY_URL")
            return
        command = [binary(), "--ready", "json", "--exit-on-eof", "--log-level", "warn"]
        command += [f"--{flag}={value}" for flag, value in (("brokers", brokers), ("seed", seed)) if value is not None]
        command += ["--registry", *flags] if registry else flags
        self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert self._process.stdout
        ready = json.loads(self._process.stdout.readline() or '{"error": "fencepost ended before it was ready"}')
        if "error" in ready:
            self._stop()
            raise FencepostError(ready["error"])
        self.bootstrap_servers, self.http, self.ca_file = ready["bootstrap_servers"], ready["http"], ready.get("ca_file")
        self.registry_url = ready.get("registry")

    def reset(self, *faults: str, **scenario: Any) -> None:
        """Deletes all records and fault rules, and sets up new ones. The arguments are those of run() without flags."""
        self._reset("/scenario", faults, scenario)

    def _reset(self, path: str, faults: tuple[str, ...], scenario: dict[str, Any]) -> None:
        keys = {key.replace("_", "-"): value for key, value in scenario.items()}
        self.request("POST", "/scenario?when=in-sweep" if self._in_sweep else path, json.dumps({**keys, "faults": faults}))
        self.check_failed, self._expects_nothing = False, keys.get("expect") == "nothing"

    def check(self, wait: float = 5) -> None:
        """Raises an AssertionError unless every record was written exactly once and every fault rule has fired.

        A client may take `wait` seconds to send a record again. UNDECIDED fails, and an excused doubt is a FencepostWarning. Under a sweep it does nothing,
        because the sweep judges the run.
        """
        __tracebackhide__ = True
        if self._in_sweep:
            return
        verdict = self.request("GET", f"/verdict?wait={wait}s&final=true&test=true&language=python")
        if not verdict["ok"]:
            self.check_failed = True
            raise AssertionError(verdict["text"])
        for warning in verdict.get("warnings", ()):
            warnings.warn(warning, FencepostWarning, stacklevel=2)
        for topic in verdict["topics"]:
            for doubt in topic["doubts"]:
                warnings.warn(f"{topic['topic']}: {doubt['text']}; decided by {doubt['decided_by']}", FencepostWarning, stacklevel=2)

    def _check_at_end(self) -> None:
        __tracebackhide__ = True
        if not self.check_failed and not self._expects_nothing:
            self.check()

    def write(
        self, topic: str, *values: object, key: object = None, headers: Mapping[str, object] | None = None, partition: int | None = None
    ) -> None:
        """Writes one record for each value. No fault rule applies to them, and the verdict does not count them.

        Bytes stay as they are, a str is UTF-8, None is null, and everything else becomes JSON. Without a partition the key decides.
        """
        common = {
            "key": _records.encode(key),
            "headers": [{"key": name, "value": _records.encode(value)} for name, value in (headers or {}).items()],
            "partition": partition,
        }
        self.request("POST", f"/records/{quote(topic, safe='')}", json.dumps([{**common, "value": _records.encode(v)} for v in values]))

    def records(self, topic: str) -> list[Record]:
        """Returns the records of a topic by partition and offset, without those of aborted and open transactions."""
        return [_records.parse(r) for r in self.request("GET", f"/records/{quote(topic, safe='')}?committed=true")]

    def wait_records(self, topic: str, count: int, timeout: float = 30) -> list[Record]:
        """Waits until a topic has at least so many records, and returns all of them."""
        self._wait("records", timeout, topic=topic, count=count)
        return self.records(topic)

    def wait_assigned(self, group: str, members: int = 1, timeout: float = 30) -> None:
        """Waits until a consumer group has at least so many members, and they have all partitions of their topics."""
        self._wait("assigned", timeout, group=group, members=members)

    def wait_consumed(self, group: str, topic: str, timeout: float = 30) -> None:
        """Waits until a consumer group has committed its offsets past the last record of a topic."""
        self._wait("consumed", timeout, group=group, topic=topic)

    def _wait(self, condition: str, timeout: float, **query: object) -> None:
        self.request("GET", f"/wait/{condition}?{urlencode(query)}&timeout={timeout}s", timeout=timeout + 10)

    def remove_members(self, group: str, *members: str) -> None:
        """Removes members from a consumer group, as if their sessions had ended. The default is all that are not static."""
        self.request("DELETE", f"/groups/{quote(group, safe='')}/members?{urlencode({'member': members}, doseq=True)}")

    def rebalance(self, group: str) -> None:
        """Makes a consumer group rebalance."""
        self.request("POST", f"/rebalance?{urlencode({'group': group})}")

    def compact(self, topic: str) -> None:
        """Compacts a topic whose cleanup.policy includes compact. The last record of each key remains."""
        self.request("POST", f"/topics/{quote(topic, safe='')}/compact")

    def crash_broker(self, broker: int) -> None:
        """Crashes a broker. The first has the id 1."""
        self.request("POST", f"/brokers/{broker}/crash")

    def start_broker(self, broker: int) -> None:
        """Starts a broker that is down."""
        self.request("POST", f"/brokers/{broker}/start")

    def release(self, rule: str) -> None:
        """Lets the requests continue that wait because of a fault rule with the action hold, or ends its lag."""
        self.request("POST", f"/faults/{quote(rule, safe='')}/release")

    def add_fault(self, rule: str) -> None:
        """Adds a fault rule."""
        self.request("POST", "/faults", rule)

    def wait_fired(self, rule: str, times: int = 1, timeout: float = 30) -> None:
        """Waits until a fault rule, given by its name or text, has fired."""
        self.request("GET", f"/faults/{quote(rule, safe='')}?fired={times}&wait={timeout}s", timeout=timeout + 10)

    def request(self, method: str, path: str, body: str = "", timeout: float = 60) -> Any:
        """Sends a request to the HTTP API, see `fencepost docs http`. Returns the JSON of the response."""
        return _request(self.http, method, path, body, timeout)

    def has_ended(self) -> bool:
        """Reports whether the broker has ended, for example because it was killed."""
        return not self._in_sweep and self._process.poll() is not None

    def close(self) -> None:
        """Ends the broker."""
        if self._in_sweep:
            return
        texts: list[str] = []
        with contextlib.suppress(FencepostError):  # the test may have ended the broker
            texts = [] if self.has_ended() else self.request("GET", "/warnings", timeout=5)
        self._stop()
        for text in texts:
            try:
                warnings.warn(text, FencepostWarning, stacklevel=2)
            except FencepostWarning:  # with -W error it would fail whichever test is the last
                print(f"fencepost: {text}", file=sys.stderr)

    def _stop(self) -> None:
        if os.name != "nt":
            self._process.terminate()  # a forked child may keep standard input open
        self._process.communicate()  # closes standard input


def _request(url: str, method: str, path: str, body: str = "", timeout: float = 60) -> Any:
    address = url.removeprefix("http://")
    with contextlib.closing(http.client.HTTPConnection(address, timeout=timeout)) as connection:
        try:
            connection.request(method, path, body.encode())
            response = connection.getresponse()
            result = json.loads(response.read() or "null")
        except (OSError, http.client.HTTPException) as e:
            raise FencepostError(f"the broker does not respond: {e}") from None
    if response.status >= 400:
        raise FencepostError(result["text"])
    return result


def binary() -> str:
    """Returns the path of the fencepost command. The environment variable FENCEPOST_BINARY overrides it."""
    name = "fencepost.exe" if os.name == "nt" else "fencepost"
    return os.environ.get("FENCEPOST_BINARY") or str(Path(__file__).parent / "bin" / name)
