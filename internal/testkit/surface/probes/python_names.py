"""Prints the public names of the Python package in the directory of the first argument."""

from __future__ import annotations

import ast
import importlib
import inspect
import re
import sys
from pathlib import Path


def print_parameters(path: str, function: object) -> None:
    if not callable(function):
        return
    for position, p in enumerate(inspect.signature(function).parameters.values(), 1):
        if p.kind == p.VAR_POSITIONAL:
            print(f"{path}(*) from position {position}")
        elif p.kind == p.VAR_KEYWORD:
            print(f"{path}(**)")
        elif p.name != "self":
            print(f"{path}({p.name})")
            if p.kind != p.KEYWORD_ONLY:
                print(f"{path}({p.name}) at position {position}")
            if p.default is not p.empty:
                print(f"{path}({p.name}) is optional")


def print_class(path: str, cls: type) -> None:
    for base in cls.__mro__[:-1]:
        if base.__module__ == "builtins":
            print(f"{path} extends {base.__name__}")
            continue
        for name in [*vars(base), *getattr(base, "__annotations__", {})]:
            if not name.startswith("_") or name in ("__init__", "__enter__", "__exit__"):
                print(f"{path}.{name}")
                print_parameters(f"{path}.{name}", getattr(cls, name, None))


def print_plugin(source: str) -> None:
    """Reads the source of the plugin, because an import needs pytest."""
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.FunctionDef) and not node.name.startswith("_"):
            if any("fixture" in ast.unparse(decorator) for decorator in node.decorator_list):
                print(f"pytest fixture {node.name}")
        elif isinstance(node, ast.Call) and (marker := re.search(r"addinivalue_line\('markers', .(\w+)", ast.unparse(node))):
            print(f"pytest marker {marker[1]}")


def main() -> None:
    sys.path.insert(0, sys.argv[1])
    package = importlib.import_module("fencepost")
    for name in package.__all__:
        print(f"{name} is in __all__")
    for name, value in vars(package).items():
        is_own = str(getattr(value, "__module__", "")).partition(".")[0] == "fencepost"
        if name in package.__all__ or (is_own and not name.startswith("_")):
            print(name)
            if isinstance(value, type):
                print_class(name, value)
            else:
                print_parameters(name, value)
    print_plugin(Path(sys.argv[1], "fencepost", "pytest_plugin.py").read_text(encoding="utf-8"))


main()
