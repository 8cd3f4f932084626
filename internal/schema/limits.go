package schema

import (
	"errors"
	"strconv"

	"github.com/fencepostmq/fencepost/internal/text"
)

const (
	// MaxSize is the size of the largest schema file, in bytes.
	MaxSize = 1 << 20
	// MaxDepth is how deep the brackets of a schema or of a record in JSON may be nested.
	MaxDepth = 200
	// MaxImports is how many other schemas one may need, directly or not.
	MaxImports = 500
	// MaxStored is the size of all schemas in a registry, in bytes.
	MaxStored = 64 << 20

	// maxRequest is the size of the largest request to the registry. It is srfake's limit, too.
	maxRequest = 1 << 20
	// minStored is what a small schema counts for MaxStored.
	minStored = 1 << 10
)

var (
	errImports = errors.New("more than " + strconv.Itoa(MaxImports) + " imports")
	errDepth   = errors.New("more than " + strconv.Itoa(MaxDepth) + " levels of nesting")
)

// checkDepth returns a *text.Error if the brackets of JSON, or of a .proto file, are nested too deeply. Parsers recurse for each level.
func checkDepth(s string) error {
	code := withoutComments(s)
	for i, depth := 0, 0; i < len(code); i++ {
		switch code[i] {
		case '"', '\'':
			i = endOfString(code, i)
		case '}', ']', '>':
			depth--
		case '{', '[', '<':
			if depth++; depth > MaxDepth {
				return text.ErrorAt(s, i, errDepth.Error())
			}
		}
	}
	return nil
}
