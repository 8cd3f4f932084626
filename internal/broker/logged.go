package broker

import (
	"slices"
	"sync"
)

// maxLogged is the number of log lines of one kind.
const maxLogged = 100

// logged has the subjects of the log lines of one kind, so that each gets one line.
type logged[T comparable] struct {
	mu  sync.Mutex
	all []T
}

func (l *logged[T]) add(one T) (isNew bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.all) == maxLogged || slices.Contains(l.all, one) {
		return false
	}
	l.all = append(l.all, one)
	return true
}
