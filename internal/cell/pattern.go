package cell

import (
	"strconv"
	"strings"
)

// AtAnyCall returns the name of a cell without the number of its call. That pattern still matches after a fix has shifted the numbers,
// as a SELECT before the INSERT does.
func AtAnyCall(c Cell) string {
	if c.Request != "" {
		if route, step, _ := strings.Cut(c.Position, "."); isNumber(step) {
			c.Position = route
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
