package spec

import (
	"crypto/rand"
	"strings"
)

// NewRunName returns a name that no other run has. A real cluster keeps the topics and groups of earlier runs, so a program
// can make it a part of their names. It begins with a letter, as the name of a database must. It has a digit, so that the
// shape of a call leaves it out, and another run finds the call again.
func NewRunName() string { return "r0" + strings.ToLower(rand.Text()[:8]) }
