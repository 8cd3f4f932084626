"""Runs the command fencepost sweep for a test."""

import json
import os
import shlex
import shutil
import subprocess
import tempfile
import warnings
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

import fencepost
from fencepost._records import encode

# Keywords that are keys of a scenario, and their flags.
FLAGS = {"topics": "topic", "faults": "fault"}

# The exit codes for FAILED and UNDECIDED.
NOT_PASSED = (1, 3)

# Keywords whose numbers are seconds.
DURATIONS = {"timeout", "delay", "outage", "wait"}


def sweep(
    command: str | Sequence[str | os.PathLike[str]] = (),
    *,
    input: Mapping[str, str | os.PathLike[str] | Iterable[object]] | None = None,
    requests: str | os.PathLike[str] | None = None,
    process: Mapping[str, str] | str | Sequence[str] | None = None,
    retry: bool | None = None,
    effects: str | None = None,
    expect: str | Sequence[str] | Mapping[str, str] | None = None,
    cwd: str | os.PathLike[str] | None = None,
    flags: Iterable[str] = (),
    **options: object,
) -> str:
    """Runs a program once for each kind of fault, and raises an AssertionError with the report if it is FAILED or UNDECIDED.
    Otherwise it returns the report.

    `input` has for each topic a file, a folder, or values as in Fencepost.write. `effects` is a command line that prints one line for each
    effect outside Kafka. `expect` is "exactly-once" or "at-least-once". Every other flag of `fencepost sweep` is a keyword, too:
    only=["kill"], input_key="id", may_write="coverage", fail_fast=True, or wait=90 in seconds. A flag that takes NAME=VALUE
    also takes a dict: env={"LOG": "debug"}. A note of a sweep that passes is a FencepostWarning.

    For an application, `requests` is a .http file, and `process` has a command line for each name in place of `command`.
    """
    __tracebackhide__ = True
    program = shlex.split(command) if isinstance(command, str) else [os.fspath(word) for word in command]
    folder = Path(tempfile.mkdtemp(prefix="fencepost-input-"))
    result_file = folder / "result.json"
    code = None
    try:
        inputs = [f"{topic}={input_file(values, folder / f'{n}.jsonl')}" for n, (topic, values) in enumerate((input or {}).items())]
        named = {"input": inputs, "requests": requests, "process": process, "retry": retry, "effects": effects, "expect": expect}
        args = flags_of({**named, **options}) + [f"--report={result_file}"]
        code, report, errors = run([fencepost.binary(), "sweep", "--exit-on-eof", *args, *flags, "--", *program], cwd)
        notes = json.loads(result_file.read_bytes()).get("notes") if code == 0 else None
    finally:
        result_file.unlink(missing_ok=True)
        if code not in NOT_PASSED or not any(folder.iterdir()):  # otherwise the report has commands that need the files
            shutil.rmtree(folder)
    for note in notes or []:
        text = f"{note['text']} (--forbid {note['name']})"
        warnings.warn(text, fencepost.FencepostWarning, stacklevel=2)
    if code == 0:
        return report
    if code in NOT_PASSED:
        raise AssertionError(report or errors)
    raise fencepost.FencepostError(errors.strip() or f"fencepost sweep ended with exit code {code}")


def input_file(values: str | os.PathLike[str] | Iterable[object], file: Path) -> str:
    """Returns the name of a file with the values."""
    if isinstance(values, (str, os.PathLike)):
        return os.fspath(values)
    if isinstance(values, (bytes, Mapping)):
        raise TypeError(f"the input of a topic is one {type(values).__name__}: want a list of values, or the name of a file")
    # With all these fields a line is a whole record, whose value may have any bytes.
    file.write_text("".join(json.dumps({"partition": -1, "offset": 0, "time": None, "value": encode(v)}) + "\n" for v in values))
    return str(file)


def flags_of(options: Mapping[str, object]) -> list[str]:
    flags = []
    for name, values in options.items():
        if isinstance(values, Mapping):
            values = [f"{key}={text_of(value)}" for key, value in values.items() if value is not None]
        for value in values if isinstance(values, (list, tuple)) else [values]:
            if name in DURATIONS and isinstance(value, (int, float)):
                value = f"{value}s"
            if value is not None:
                flags.append(f"--{FLAGS.get(name, name).replace('_', '-')}={text_of(value)}")
    return flags


def text_of(value: object) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)


def run(command: list[str], cwd: str | os.PathLike[str] | None) -> tuple[int, str, str]:
    """Returns the exit code, standard output and standard error. Standard input stays open, so that the command ends with this process."""
    with tempfile.TemporaryFile() as stdout, tempfile.TemporaryFile() as stderr:
        with subprocess.Popen(command, cwd=cwd, stdin=subprocess.PIPE, stdout=stdout, stderr=stderr) as process:
            code = process.wait()
        stdout.seek(0)
        stderr.seek(0)
        return code, stdout.read().decode(errors="replace"), stderr.read().decode(errors="replace")
