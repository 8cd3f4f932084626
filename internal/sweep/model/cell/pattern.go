package cell

import (
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/ended"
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
		pattern += ended.KindSign + c.Kind
	}
	return pattern
}

func isNumber(s string) bool {
	_, err := strconv.Atoi(s)
	return err == nil
}
