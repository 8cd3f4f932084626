package scenario

import (
	"fmt"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/token"
)

// The YAML parser needs time and memory that grow with the square of the nesting, of the keys of a mapping, of the
// documents and of the values that are left out. So these limits are checked before it runs.
// Within them, it can still need 450 MB to report a mistake near the end of a file of MaxFileSize.
const (
	// maxDepth is the deepest nesting of lists and mappings. A scenario has 4 levels.
	maxDepth = 32
	// maxKeys is the highest number of keys of one mapping, and of documents.
	maxKeys = 100
	// maxPath is the highest length of a key together with the keys around it, in bytes.
	maxPath = 256
	// maxOmitted is the highest number of keys and dashes without a value.
	maxOmitted = 20_000

	// maxErrors is the highest number of errors that Parse lists. Aliases can repeat a mistake without end.
	maxErrors = 100
)

// headSize is the part of a large file that is checked first, in bytes. The lexer needs 300 bytes for each token, also for
// each of a million brackets.
const headSize = 50_000

// checkHead is checkNesting for the beginning of a large file.
func checkHead(source string) error {
	if len(source) <= headSize {
		return nil
	}
	return checkNesting(withoutEmptyDocuments(lexer.Tokenize(source[:headSize])))
}

// A level is a list or a mapping around a token.
type level struct {
	column int // of its keys or dashes; 0 in brackets
	braces bool
	keys   int
	colon  bool // in braces: the current key has one
	path   int  // the length of its current key and of those around it
}

// nesting has the levels around a token. The first one is the file, and its keys are the documents.
type nesting []level

func checkNesting(tokens token.Tokens) error {
	n := nesting{{column: -1}}
	var previous *token.Token
	omitted := 0
	for _, t := range tokens {
		if previous != nil && n.top().omitsValue(t, previous) {
			omitted++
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
		case omitted > maxOmitted:
			problem = fmt.Sprintf("more than %d keys and dashes have no value", maxOmitted)
		default:
			continue
		}
		return &text.Error{Line: t.Position.Line, Problem: problem}
	}
	return nil
}

// omitsValue reports whether a token shows that the key or the dash before it has no value.
func (l *level) omitsValue(t, previous *token.Token) bool {
	afterColon, afterDash := previous.Type == token.MappingValueType, previous.Type == token.SequenceEntryType
	switch {
	case previous.Type == token.MappingKeyType || previous.Type == token.TagType: // no scenario needs these, so all count
		return true
	case l.braces:
		return (t.Type == token.CollectEntryType || t.Type == token.MappingEndType) && (afterColon || !l.colon && previous.Indicator != token.FlowCollectionIndicator)
	case l.column == 0: // in brackets
		return afterColon && t.Type == token.CollectEntryType || afterDash
	case afterColon && t.Type == token.SequenceEntryType: // a list may be in the column of its key
		return t.Position.Column < l.column
	}
	return (afterColon || afterDash) && t.Position.Column <= l.column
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
		*n = append(*n, level{braces: t.Type == token.MappingStartType, path: n.top().path})
	case token.CollectEntryType:
		n.top().colon = false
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
		n.top().colon = true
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
