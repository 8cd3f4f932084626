package stage

import (
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
)

// This file tells the work for the input from what a program writes on its own, see compare.Background.

// An inputFilter sees the values of all batches and calls. It is safe for concurrent use.
type inputFilter struct {
	background *compare.Background

	mu      sync.Mutex
	written time.Time     // when the last batch for the input came
	heard   compare.Words // nil unless Overhear was called
}

func (s *inputFilter) isOfInput(r *compare.Record) bool {
	s.mu.Lock()
	if s.heard != nil {
		s.heard.Add(r)
	}
	s.mu.Unlock()
	return s.background.IsOfInput(r)
}

func (s *inputFilter) noteBatch() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.written = time.Now()
}

func (s *inputFilter) lastBatch() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.written
}

// Overhear collects the words in the batches and calls of the program, until the function that it returns is called.
func (s *Stage) Overhear() (stop func() compare.Words) {
	swap := func(words compare.Words) compare.Words {
		s.filter.mu.Lock()
		defer s.filter.mu.Unlock()
		words, s.filter.heard = s.filter.heard, words
		return words
	}
	swap(compare.Words{})
	return func() compare.Words { return swap(nil) }
}
