"""Compiles fencepost and puts it into the wheel. It needs Go and bash.

FENCEPOST_VERSION is the version of the wheel, and FENCEPOST_PLATFORM a key of TAGS. The default is this computer.
"""

import os
import shutil
import subprocess
import sys
from pathlib import Path

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

VERSION = os.environ.get("FENCEPOST_VERSION", "0.0.0")

# The binary needs no C library, and macOS 13 as all programs of Go 1.27.
TAGS = {
    "linux-amd64": "manylinux_2_17_x86_64.musllinux_1_1_x86_64",
    "linux-arm64": "manylinux_2_17_aarch64.musllinux_1_1_aarch64",
    "darwin-amd64": "macosx_13_0_x86_64",
    "darwin-arm64": "macosx_13_0_arm64",
    "windows-amd64": "win_amd64",
}


class BinaryHook(BuildHookInterface):
    def initialize(self, version, build_data):
        if version == "editable":
            return  # it runs the binary in FENCEPOST_BINARY
        for tool, name in ("go", "Go 1.27 (https://go.dev/dl)"), ("bash", "bash"):
            if not shutil.which(tool):
                sys.exit(f"fencepost is built from source, which needs {name}: there is no {tool} on the PATH")
        repository = Path(self.root).parent.parent
        command = ["bash", "packages/binaries", *os.environ.get("FENCEPOST_PLATFORM", "").split()]
        build = subprocess.run(command, cwd=repository, text=True, stdout=subprocess.PIPE)
        if build.returncode != 0:
            sys.exit("fencepost cannot be compiled: see the error above")
        binary = repository / build.stdout.strip()
        build_data["tag"] = "py3-none-" + TAGS[binary.parent.name]
        build_data["force_include"][str(binary)] = f"fencepost/bin/{binary.name}"
        build_data["force_include"][str(repository / "LICENSE")] = "fencepost/LICENSE"
        build_data["force_include"][str(binary.parent / "THIRD_PARTY_LICENSES")] = "fencepost/THIRD_PARTY_LICENSES"
