package kafkatest

import (
	"cmp"
	"fmt"
	"sync"
)

// A failable is the part of testing.TB with which a suite fails a test.
type failable interface {
	Cleanup(func())
	Errorf(format string, args ...any)
}

func isSkipped(t failable) bool {
	s, ok := t.(interface{ Skipped() bool })
	return ok && s.Skipped()
}

// A runningTest is a test that a broker can fail until it has ended. Its methods may be called on nil.
type runningTest struct {
	mu sync.Mutex
	t  failable // nil once it has ended
}

// follow returns a test that ends after the functions that are given to its Cleanup later.
func follow(t failable) *runningTest {
	test := &runningTest{t: t}
	t.Cleanup(func() {
		test.mu.Lock()
		defer test.mu.Unlock()
		test.t = nil
	})
	return test
}

// fail reports whether the test has got the error.
func (test *runningTest) fail(message string) bool {
	if test == nil {
		return false
	}
	test.mu.Lock()
	defer test.mu.Unlock()
	if test.t == nil {
		return false
	}
	test.t.Errorf("%s", message)
	return true
}

// isSkipped reports whether the test has called Skip, and so has left its work unfinished.
func (test *runningTest) isSkipped() bool {
	if test == nil {
		return false
	}
	test.mu.Lock()
	defer test.mu.Unlock()
	return isSkipped(test.t)
}

// topLevelTests has a *runningTest by the id of its goroutine.
var topLevelTests sync.Map

// beginTest has to be called in the goroutine of a top-level test.
func beginTest(t failable) {
	id := ownGoroutine().id
	topLevelTests.Store(id, follow(t))
	t.Cleanup(func() { topLevelTests.Delete(id) })
}

// A caller is the test that runs a goroutine, as far as the stacks show it.
type caller struct {
	name     string       // of the function, such as TestSend
	position string       // such as orders_test.go:41. It tells subtests apart, whose names no stack has
	test     *runningTest // the top-level test, or nil
}

func (c caller) String() string {
	if c.position == "" {
		return c.name
	}
	return fmt.Sprintf("%s (%s)", c.name, c.position)
}

func findCaller() (c caller) {
	for g := range lineage() {
		c.position, c.name = cmp.Or(c.position, g.positionInTest()), cmp.Or(c.name, g.testFunction())
		if test, ok := topLevelTests.Load(g.id); ok {
			c.test = test.(*runningTest)
			break
		}
	}
	c.name = cmp.Or(c.name, "a test")
	return c
}
