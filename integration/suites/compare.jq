# Compares the events of "go test -json" with the lines "fail TEST REASON" and "skip TEST REASON" in $list.
# Every other test must pass. A test whose subtest fails needs no line.

def output: map(.Output // empty) | .[-30:] | add // "";
def result: map(.Action | select(IN("pass", "fail", "skip"))) | last // "unfinished";

([$list | split("\n")[] | capture("^(?<value>fail|skip) +(?<key>\\S+) +\\S")] | from_entries) as $expected
| (map(select(.Test)) | group_by([.Package, .Test]) | map({name: .[0].Test, result: result, output: output})) as $all
| [$all[] | select(.result == "fail") | .name] as $failed
| ($all | map(select(.name as $name | any($failed[]; startswith($name + "/")) | not))) as $tests
| [
    ($tests[] | ($expected[.name] // "pass") as $want | select(.result != $want) | "\(.name): \(.result), want \($want)\n\(.output)"),
    (($expected | keys) - ($tests | map(.name)) | .[] | "\(.): listed, but has no result of its own"),
    (select(length == 0) | "no tests ran"),
    (.[] | select(.Action == "build-output") | .Output | rtrimstr("\n")),
    (map(select(.Package)) | group_by(.Package)[]
      | if all(.Test == null) then "\(.[0].Package): no tests ran\n\(output)"
        # After a panic or a timeout, the test binary does not print its last line.
        elif any(.Output | IN("PASS\n", "FAIL\n")) | not then "\(.[0].Package): the tests ended early\n\(output)"
        else empty end)
  ] as $problems
| "\($suite): \($tests | group_by(.result) | map("\(length) \(.[0].result)") | join(", "))",
  ($problems | select(length > 0) | join("\n") + "\n" | halt_error(1))
