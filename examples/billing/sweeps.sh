# shellcheck shell=bash
# Functions for scripts that test the result of a sweep. They take the arguments of fencepost sweep, and end the script if the
# result is another one. SWEEP_FLAGS has further flags, such as --parallel 2.
#
# A CONDITION is an expression of jq about the JSON report, such as order("lost"). It may use the functions of sweeps.jq.

sweep_functions=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
command -v jq >/dev/null || "$sweep_functions/../../.ci/apt" jq

# report_meets CONDITION reports whether standard input is a JSON report for which the condition is true, and nothing else.
report_meets() {
  jq --null-input --exit-status -L "$sweep_functions" "include \"sweeps\"; input | has(\"state\") and [$1] == [true]" >/dev/null
}

# sweep_ends CODE CONDITION ARG... wants this exit code, and a report that meets the condition. It prints the text report.
sweep_ends() {
  local code=0 began=$SECONDS dir flags
  read -ra flags <<<"${SWEEP_FLAGS:-}"
  dir=$(mktemp -d)
  fencepost sweep --verbose --report "$dir/report.json" ${flags[@]+"${flags[@]}"} "${@:3}" || code=$?
  if [ "$code" -ne "$1" ] || ! report_meets "$2" <"$dir/report.json"; then
    printf 'FAILED: fencepost sweep %s\n  got exit code %d, want %d and %s\n  the report is in %s\n' "${*:3}" "$code" "$1" "$2" "$dir" >&2
    exit 1
  fi
  rm -r "$dir"
  printf 'as expected, after %d s\n\n' $((SECONDS - began))
}

# sweep_fails CONDITION ARG... wants a sweep that fails.
sweep_fails() { sweep_ends 1 "$@"; }

# sweep_passes_with CONDITION ARG... wants a sweep that has cells, and passes.
sweep_passes_with() { sweep_ends 0 "no_cell_breaks and ($1)" "${@:2}"; }

# sweep_passes ARG... is sweep_passes_with without a further condition.
sweep_passes() { sweep_ends 0 no_cell_breaks "$@"; }
