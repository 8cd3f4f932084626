package fault

import (
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// ErrNoProgram is returned for a rule with the action kill or pause if Injector.Kill or Injector.Pause is not set.
var ErrNoProgram = errors.New("kill needs a program after --, and has to be given at the start or with --service; in Go, the option OnKill. Windows cannot do it")

// errNoProgramToPause is ErrNoProgram with the words for pause.
type errNoProgramToPause struct{}

func (errNoProgramToPause) Error() string {
	return "pause needs a program after --, and has to be given at the start or with --service; in Go, the option OnPause. Windows cannot do it"
}

func (errNoProgramToPause) Unwrap() error { return ErrNoProgram }

// checkProgram returns an error if the action needs a function that is not set.
func (in *Injector) checkProgram(a Action) error {
	switch {
	case a == Kill && in.Kill == nil:
		return ErrNoProgram
	case a == Pause && in.Pause == nil:
		return errNoProgramToPause{}
	}
	return nil
}

// needsRecords reports whether the rule ignores responses without records. A consumer's first fetches are often empty,
// and a pause there shows nothing.
func (r *Rule) needsRecords() bool {
	return r.Action == Pause && r.Phase == After && (r.API == int16(kmsg.Fetch) || r.API == int16(kmsg.ShareFetch))
}

// returnsRecords reports whether the response to a Fetch or a ShareFetch has records.
func returnsRecords(resp kmsg.Response) bool {
	switch resp := resp.(type) {
	case *kmsg.FetchResponse:
		return slices.ContainsFunc(resp.Topics, func(t kmsg.FetchResponseTopic) bool {
			return slices.ContainsFunc(t.Partitions, func(p kmsg.FetchResponseTopicPartition) bool { return len(p.RecordBatches) > 0 })
		})
	case *kmsg.ShareFetchResponse:
		return slices.ContainsFunc(resp.Topics, func(t kmsg.ShareFetchResponseTopic) bool {
			return slices.ContainsFunc(t.Partitions, func(p kmsg.ShareFetchResponseTopicPartition) bool { return len(p.AcquiredRecords) > 0 })
		})
	}
	return false
}
