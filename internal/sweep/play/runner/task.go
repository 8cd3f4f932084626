package runner

import (
	"context"

	"github.com/fencepostmq/fencepost/internal/sweep/program/panics"
)

// A Task is work that goes on in the background. Callers wait at a channel, because the virtual time of a simulation stops at a lock.
type Task[T any] struct {
	ended chan struct{}
	value T
	err   error
}

// Go begins a task. ctx only handles its panic, which becomes its error.
func Go[T any](ctx context.Context, work func() (T, error)) *Task[T] {
	t := &Task[T]{ended: make(chan struct{})}
	go func() {
		defer close(t.ended)
		defer panics.Catch(ctx, &t.err)
		t.value, t.err = work()
	}()
	return t
}

// Wait returns the result. It may be called often, and concurrently.
func (t *Task[T]) Wait() (T, error) {
	<-t.ended
	return t.value, t.err
}

// HasFailed reports whether the task has ended with an error.
func (t *Task[T]) HasFailed() bool {
	select {
	case <-t.ended:
		return t.err != nil
	default:
		return false
	}
}
