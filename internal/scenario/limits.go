package scenario

import (
	"fmt"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/goccy/go-yaml/token"
)

// The YAML library needs 300 bytes for a token. Its parser needs time and memory that grow with the square of the nesting, of
// the keys of a mapping and of the documents. So these limits are checked before it runs.
const (
	// maxMarks is the highest number of lines and punctuation marks together. It limits the tokens.
	maxMarks = 50_000
	// maxDepth is the deepest nesting of lists and mappings. A scenario has 4 levels.
	maxDepth = 32
	// maxKeys is the highest number of keys of one mapping, and of documents.
	maxKeys = 500
	// maxPath is the highest length of a key together with the keys around it, in bytes.
	maxPath = 1024

	// maxErrors is the highest number of errors that Parse lists. Aliases can repeat a mistake without end.
	maxErrors = 100
)

func checkSize(source string) error {
	marks := strings.Count(source, "- ") + strings.Count(source, "-\t")
	for _, mark := range "\n[]{},:?&*!\"'" {
		marks += strings.Count(source, string(mark))
	}
	if marks > maxMarks {
		return fmt.Errorf("the scenario has more than %d lines and punctuation marks", maxMarks)
	}
	return nil
}

// A level is a list or a mapping around a token.
type level struct {
	column int // of its keys or dashes; 0 in brackets
	keys   int
	path   int // the length of its current key and of those around it
}

// nesting has the levels around a token. The first one is the file, and its keys are the documents.
type nesting []level

func checkNesting(tokens token.Tokens) error {
	n := nesting{{column: -1}}
	var previous *token.Token
	for _, t := range tokens {
		if t.Type == token.CommentType {
			continue
		}
		n.advance(t, previous)
		previous = t
		problem := ""
		switch top := n.top(); {
		case len(n)-1 > maxDepth:
			problem = fmt.Sprintf("lists and mappings are nested more than %d deep", maxDepth)
		case n[0].keys > maxKeys:
			problem = fmt.Sprintf("more than %d documents", maxKeys)
		case top.keys > maxKeys:
			problem = fmt.Sprintf("a mapping has more than %d keys", maxKeys)
		case top.path > maxPath:
			problem = fmt.Sprintf("a key has more than %d bytes, with the keys around it", maxPath)
		default:
			continue
		}
		return &text.Error{Line: t.Position.Line, Problem: problem}
	}
	return nil
}

func (n nesting) top() *level { return &n[len(n)-1] }

// advance opens and closes the levels for a token.
func (n *nesting) advance(t, previous *token.Token) {
	inBrackets := n.top().column == 0
	switch t.Type {
	case token.DocumentHeaderType, token.DocumentEndType:
		*n = (*n)[:1]
		n.top().keys++
	case token.SequenceStartType, token.MappingStartType:
		*n = append(*n, level{path: n.top().path})
	case token.SequenceEndType, token.MappingEndType:
		if inBrackets {
			*n = (*n)[:len(*n)-1]
		}
	case token.SequenceEntryType, token.MappingKeyType:
		if !inBrackets {
			n.indent(t.Position.Column)
		}
		if inBrackets || t.Type == token.MappingKeyType {
			n.top().keys++
		}
	case token.MappingValueType:
		if previous == nil {
			return
		}
		if !inBrackets {
			n.indent(previous.Position.Column)
		}
		n.top().keys++
		n.top().path = (*n)[len(*n)-2].path + len(previous.Value)
	}
}

// indent goes to the level of a key or a dash in this column.
func (n *nesting) indent(column int) {
	column = max(column, 1)
	for n.top().column > column {
		*n = (*n)[:len(*n)-1]
	}
	if n.top().column < column {
		*n = append(*n, level{column: column, path: n.top().path})
	}
}
