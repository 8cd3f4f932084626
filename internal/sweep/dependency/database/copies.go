package database

import (
	"fmt"
	"slices"
	"sync"
)

// Copies has the names of the databases that a sweep has created and not dropped yet. It is safe for concurrent use.
type Copies struct {
	mu    sync.Mutex
	names []string
}

func (c *Copies) Add(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.names = append(c.names, name)
}

func (c *Copies) Remove(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.names = slices.DeleteFunc(c.names, func(other string) bool { return other == name })
}

// Names returns the names, the oldest first.
func (c *Copies) Names() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.names)
}

// DropError adds the command that drops the remaining copies to the error of a drop. It returns nil if that is nil.
func (c *Copies) DropError(err error, d Database) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("cannot drop the sweep's databases: %w. To drop them later: %s", err, d.DropCommand(c.Names()))
}

// CheckReached returns an error unless a connection to a copy is in that copy. A pooler may send every name to the user's database.
func CheckReached(name, reached string) error {
	if reached == name {
		return nil
	}
	return fmt.Errorf("a connection to the copy %s has reached database %q, probably through a pooler: put the server's own port in the URL", name, reached)
}
