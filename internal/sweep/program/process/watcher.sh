#!/bin/sh
# Waits for the end of its input. Then it kills the processes with $1 in their environment, and the session of the pid
# in its input, if there was one.
entry=$1 leader=
trap '' HUP INT TERM
while read -r line; do leader=$line; done

in_session() {
  for file in /proc/[0-9]*/stat; do
    read -r stat <"$file" || continue
    # shellcheck disable=SC2086 # the fields after the name: state, parent, group, session
    set -- ${stat##*) }
    [ "$4" = "$leader" ] && [ "$1" != Z ] && echo "${stat%% *}"
  done
}

with_entry() {
  grep -lF -e "$entry" /proc/[0-9]*/environ | while read -r file; do
    pid=${file#/proc/}
    tr '\0' '\n' <"$file" | grep -qxF -e "$entry" && echo "${pid%/*}"
  done
}

[ -z "$leader" ] || kill -s KILL -- "-$leader"
for _ in 1 2 3 4 5 6 7 8 9 10; do # again, for children that were started meanwhile
  pids=$(in_session; with_entry)
  [ -n "$pids" ] || break
  # shellcheck disable=SC2086 # a list
  kill -s KILL $pids
done
