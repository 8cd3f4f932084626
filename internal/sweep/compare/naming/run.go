package naming

import "strings"

// PlaceholderRun is the only placeholder that is replaced in the names of topics, too.
const PlaceholderRun = "{run}"

// InRun returns a text with the name of a run in place of {run}.
func InRun(text, run string) string { return strings.ReplaceAll(text, PlaceholderRun, run) }

// PlainName returns the name of a topic or a group with {run} in place of the name of a run.
func PlainName(name, run string) string { return strings.ReplaceAll(name, run, PlaceholderRun) }
