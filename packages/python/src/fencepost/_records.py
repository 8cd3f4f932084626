"""Records, and their form in the HTTP API."""

import base64
import json
from dataclasses import dataclass
from typing import Any


@dataclass(frozen=True)
class Record:
    """A stored record."""

    key: bytes | None
    value: bytes | None
    headers: list[tuple[str, bytes | None]]
    partition: int
    offset: int

    def json(self) -> Any:
        """Returns the value, parsed as JSON. It is None if the record has no value."""
        return None if self.value is None else json.loads(self.value)


def encode(data: object) -> object:
    """Returns a key or a value as the API takes it. Text is UTF-8, None is null, and all but bytes becomes JSON."""
    if data is None or isinstance(data, str):
        return data
    if isinstance(data, (bytes, bytearray, memoryview)):
        return {"base64": base64.b64encode(data).decode()}
    return json.dumps(data, ensure_ascii=False, allow_nan=False)


def decode(data: str | dict[str, str] | None) -> bytes | None:
    if data is None:
        return None
    return data.encode() if isinstance(data, str) else base64.b64decode(data["base64"])


def parse(record: dict[str, Any]) -> Record:
    headers = [(h["key"], decode(h["value"])) for h in record.get("headers", ())]
    return Record(decode(record["key"]), decode(record["value"]), headers, record["partition"], record["offset"])
