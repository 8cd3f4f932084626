package cell

import (
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// AtAnyCall returns the name of a cell without its call. That pattern still matches after a fix has changed the calls,
// as a SELECT or another INSERT before the INSERT does.
func AtAnyCall(c Cell) string {
	if c.Request != "" {
		if IsAtWrite(c) {
			c.Position = c.Route()
		}
		return c.Name()
	}
	if !isNumber(WithoutKind(c.Position)) {
		return c.Name()
	}
	pattern := strings.TrimSuffix(c.Name(), "/"+c.Position)
	if c.Kind != "" {
		pattern += KindSign + c.Kind
	}
	return pattern
}

// IsAtWrite reports whether the position of an application's cell names a write to a dependency, as POST-orders.insert-invoices does.
func IsAtWrite(c Cell) bool {
	return c.Request != "" && c.API != "produce" && c.Position != c.Route()
}

// callNumber matches the end of POST-orders.2 and of POST-orders.[12].
var callNumber = text.Regexp(`\.(\d+|\[[\d-]+\])$`)

// HasCallNumber reports whether a pattern or a position ends with a number where an application's cell has the name of a write.
func HasCallNumber(pattern string) bool { return callNumber().MatchString(pattern) }

func isNumber(s string) bool {
	_, err := strconv.Atoi(s)
	return err == nil
}

// KindIn returns the name after the @ of a pattern or of a cell's name, or "".
func KindIn(pattern string) string {
	_, name, _ := strings.Cut(pattern, KindSign)
	return name
}

// WithoutKind returns a pattern, a name or a position of a service's cell up to its @.
func WithoutKind(pattern string) string {
	general, _, _ := strings.Cut(pattern, KindSign)
	return general
}
