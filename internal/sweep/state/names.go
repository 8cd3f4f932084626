package state

import (
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/text"
)

// failedWork matches the name of a sink for work that the program has given up.
var failedWork = text.Regexp(`(?i)(?:^|[._-])(?:failed|failures?|errors?|poison|parked)(?:$|[._-])`)

// IsForFailures reports whether a sink is named like one for dead letters or failed work.
func IsForFailures(sink string) bool {
	_, name := compare.SplitSink(sink)
	return compare.IsDeadLetterName(name) || failedWork().MatchString(name)
}
