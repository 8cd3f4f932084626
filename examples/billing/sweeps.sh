# shellcheck shell=bash
# Functions for scripts that test the result of a sweep. They take the arguments of fencepost sweep, and end the script if the
# result is another one. SWEEP_FLAGS has further flags, such as --parallel 2.

# sweep_ends CODE REGEXP ARG... wants this exit code, and a line of the report that matches.
sweep_ends() {
  local code=0 began=$SECONDS report flags
  read -ra flags <<<"${SWEEP_FLAGS:-}"
  report=$(fencepost sweep --verbose ${flags[@]+"${flags[@]}"} "${@:3}") || code=$?
  printf '%s\n' "$report"
  if [ "$code" -ne "$1" ] || ! grep -Eq "$2" <<<"$report"; then
    printf 'FAILED: fencepost sweep %s\n  got exit code %d, want %d and a line with %s\n' "${*:3}" "$code" "$1" "$2" >&2
    exit 1
  fi
  printf 'as expected, after %d s\n\n' $((SECONDS - began))
}

# sweep_fails REGEXP ARG... wants a finding.
sweep_fails() { sweep_ends 1 "$@"; }

# sweep_passes ARG... wants none.
sweep_passes() { sweep_ends 0 '^0 of [1-9][0-9]* cells break' "$@"; }

# names_order OUTCOME prints the regular expression for a finding that names a record of orders.jsonl.
names_order() { printf '^ +%s +orders "o-[0-9]{2}"' "$1"; }
