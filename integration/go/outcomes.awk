# Reads the output of go test -v for a sweep of the package virtual. For each run of a cell it prints the name, PASS or FAIL,
# and the first outcome that the cell's log names, or "none". The word UNDECIDED follows if the log has it.
BEGIN {
  outcomes = "exactly once|in doubt|program failed|hung|not reached|wrong count|falsely acknowledged|missing|lost|skipped|" \
    "(probably )?duplicated|committed twice|never committed|(commit )?unconfirmed|reordered"
}

/^=== RUN / { outcome[$3] = "none"; undecided[$3] = "" }
/^=== / { cell = $3; next }
/^ +--- / { print $3, substr($2, 1, 4), outcome[$3] undecided[$3]; next }
/UNDECIDED/ { undecided[cell] = " UNDECIDED" }
outcome[cell] == "none" && match(" " $0 " ", "[^a-z](" outcomes ")[^a-z]") { outcome[cell] = substr($0, RSTART, RLENGTH - 2) }
