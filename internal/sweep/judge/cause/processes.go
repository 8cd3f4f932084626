package cause

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
)

// This file chooses the process that has to change.

// processToChange returns a process that writes to the sink. It returns the reader of the record only if that has not handed it on properly.
func (e *Evidence) processToChange() string {
	writers := e.Base.WritersOf(e.Finding.Sink)
	if own := e.Path.Find(func(s *story.Step) bool { return s.Role == story.Delivery && slices.Contains(writers, s.Process) }); own != nil {
		return own.Process
	}
	fetch := e.Path.Find(func(s *story.Step) bool { return s.Role == story.Delivery })
	switch {
	case fetch == nil && len(writers) == 1:
		return writers[0]
	case fetch == nil:
		return ""
	case len(writers) == 0:
		return fetch.Process
	}
	surplus := e.surplusOfReader()
	isLostBefore := e.IsLoss() && surplus < 0
	isDoubledInOutbox := surplus > 0 && e.Base.IsWrittenWithoutReading(e.Finding.Sink) // a relay has to send each row
	if isLostBefore || isDoubledInOutbox {
		return fetch.Process
	}
	if e.writer() != "" {
		return e.writer()
	}
	return writers[0]
}

// surplusOfReader returns how many more writes than without faults the process that has fetched the record has made for it. Only those with an effect count.
func (e *Evidence) surplusOfReader() int {
	fetch := e.Path.Find(func(s *story.Step) bool { return s.Role == story.Delivery })
	if fetch == nil || e.Usual == nil {
		return 0
	}
	count := func(p *story.Path) (n int) {
		for _, s := range p.Steps {
			if s.Took && s.Process == fetch.Process {
				n++
			}
		}
		return n
	}
	return count(e.Path) - count(e.Usual)
}
