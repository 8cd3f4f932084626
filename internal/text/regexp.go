package text

import (
	"regexp"
	"sync"
)

// Regexp returns a function that compiles an expression at its first call. Compiling all of them in variables of packages would
// add a millisecond to each start of a broker.
func Regexp(expression string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expression) })
}
