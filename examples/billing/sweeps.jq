# Conditions on the JSON report of a sweep, for sweeps.sh. docs/agents.md describes the fields.
# They read no sentence of a report, because its wording may change.

# mentions reports whether any text in a value has this one. It is for data, such as a setting, an error name or a line of a log.
def mentions($data): any(.. | strings; contains($data));

# finding wants a finding that meets a condition, and bug wants one that also fails the sweep.
def finding(condition): any(.findings[]; condition);
def bug(condition): finding(.breaks and condition);

# names reports whether a finding names a record or request that matches a regular expression.
def names($pattern): any(.names[]?; test($pattern));

# order wants a bug with this outcome that names a record of orders.jsonl.
def order($outcome; condition): bug(.outcome == $outcome and names("^o-[0-9]{2}$") and condition);
def order($outcome): order($outcome; true);

# half_done wants a bug that leaves a request to this route half done.
def half_done($route): bug(.outcome == "half done" and any(.names[]?; startswith($route)));

# mistake wants a bug with one of the mistakes of internal/sweep/judge/cause.
def mistake($name): bug(.mistake == $name);

def cell_name: (if .process then .process + ":" else "" end) + ([.api, .phase, .fault, .position] | join("/"));

# cell wants a cell that meets a condition. With a regular expression, the whole name of the cell must match it.
def cell(condition): any(.cells[]; condition);
def cell($pattern; condition): cell((cell_name | test("^(" + $pattern + ")$")) and condition);

# exactly_once and reached want a cell whose fault has happened, and has lost no record.
def exactly_once($pattern): cell($pattern; .outcome == "exactly once");
def reached($pattern): cell($pattern; .outcome == "exactly once" or .outcome == "duplicated");

# compared wants the sweep to compare an output. A table has a name such as "(table) ledger".
def compared($name): any(.compared[]?; .name == $name and .method != "none");

def no_cell_breaks: .broken == 0 and (.cells | length) > 0;
