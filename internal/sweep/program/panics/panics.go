// Package panics turns a panic in any goroutine of a sweep into its error. The sweep can then stop its processes, drop its copies
// and write its report, all of which a crash would leave undone.
package panics

import (
	"context"
	"fmt"
	"runtime/debug"
)

// An Error is a panic that was caught.
type Error struct {
	Value any
	Stack []byte
}

func (e *Error) Error() string {
	return fmt.Sprintf("fencepost has a bug, and your program is not at fault: panic: %v\n%s", e.Value, e.Stack)
}

type handlerKey struct{}

// WithHandler returns a context in which Catch passes each panic to handle.
func WithHandler(ctx context.Context, handle func(error)) context.Context {
	return context.WithValue(ctx, handlerKey{}, handle)
}

// Catch has to be deferred directly. It passes a panic to the handler of the context, and to each of errs. Without a handler, the panic goes on.
func Catch(ctx context.Context, errs ...*error) {
	handle, ok := ctx.Value(handlerKey{}).(func(error))
	if !ok {
		return
	}
	value := recover() // the caller defers this function
	if value == nil {
		return
	}
	caught := &Error{value, debug.Stack()}
	handle(caught)
	for _, err := range errs {
		*err = caught
	}
}
