package scenario

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"
)

// documents returns the YAML documents of a file, or adds an error.
func (d *decoder) documents(data []byte) []*ast.DocumentNode {
	source, err := text.Normalize(data)
	if err != nil {
		d.add(err)
		return nil
	}
	d.source, d.oneLine = source, d.prefix == "" && !strings.Contains(strings.TrimSpace(source), "\n")
	tokens, err := tokenize(source)
	if err != nil {
		d.add(err)
		return nil
	}
	tokens = withoutEmptyDocuments(tokens)
	if err := checkNesting(tokens); err != nil {
		d.add(err)
		return nil
	}
	file, err := parser.Parse(joinColons(tokens), 0)
	if syntax := yaml.Error(nil); errors.As(err, &syntax) && syntax.GetToken() != nil {
		d.errorAt(syntax.GetToken(), syntax.GetMessage())
		return nil
	} else if err != nil {
		d.add(err)
		return nil
	}
	return file.Docs
}

// withoutEmptyDocuments removes a --- that another one follows, because the parser ignores the rest of the file after
// the two. It also removes the comments.
func withoutEmptyDocuments(tokens token.Tokens) token.Tokens {
	return slices.CompactFunc(slices.DeleteFunc(tokens, isComment), func(a, b *token.Token) bool {
		return a.Type == token.DocumentHeaderType && b.Type == token.DocumentHeaderType
	})
}

// joinColons makes one value of orders:3 in {topics: [orders:3]}. In YAML a colon without a space after it is part of the
// value, but within braces the lexer splits there. Where a key can stand it stays split, so {seed:1} and [name:a] keep their meaning.
func joinColons(tokens token.Tokens) (joined token.Tokens) {
	var brackets []token.Type
	for i := 0; i < len(tokens); i++ {
		t := tokens[i]
		switch n := len(joined); {
		case t.Type == token.SequenceStartType || t.Type == token.MappingStartType:
			brackets = append(brackets, t.Type)
		case t.Type == token.SequenceEndType || t.Type == token.MappingEndType:
			brackets = brackets[:max(len(brackets)-1, 0)]
		case t.Type == token.MappingValueType && len(brackets) > 0 && n >= 2 && i+1 < len(tokens):
			before, after := joined[n-1], tokens[i+1]
			isValue := joined[n-2].Type == token.MappingValueType || brackets[len(brackets)-1] == token.SequenceStartType && before.Value != "name"
			if isValue && isPlain(before) && isPlain(after) && strings.HasPrefix(after.Origin, after.Value) {
				before.Type, before.Value = token.StringType, before.Value+":"+after.Value
				i++
				continue
			}
		}
		joined = append(joined, t)
	}
	return joined
}

func isPlain(t *token.Token) bool {
	return t.Indicator == token.NotIndicator && t.Type != token.InvalidType
}

func isComment(t *token.Token) bool { return t.Type == token.CommentType }

// add adds an error that has no column.
func (d *decoder) add(err error) {
	if at, ok := errors.AsType[*text.Error](err); ok && d.prefix != "" {
		err = fmt.Errorf("%s%d: %s", d.prefix, at.Line, at.Problem)
	} else if d.prefix != "" {
		err = fmt.Errorf("%s %w", d.prefix, err)
	}
	d.errs = append(d.errs, err)
}

// notText takes the place of bytes that are not text, because the lexer would turn them into U+FFFD. YAML does not
// allow this character.
const notText = "\uffff"

// tokenize returns the tokens of a file that is text outside of its comments.
func tokenize(source string) (token.Tokens, error) {
	if err := checkHead(source); err != nil {
		return nil, err
	}
	source = strings.ReplaceAll(strings.ToValidUTF8(source, notText), "\x00", notText)
	tokens := lexer.Tokenize(source)
	rest := source // from the first notText on that is not in a comment
	for _, t := range tokens {
		for range strings.Count(t.Origin, notText) {
			_, rest, _ = strings.Cut(rest, notText)
			if t.Type != token.CommentType {
				return nil, text.ErrorAt(source, len(source)-len(rest), "the text is not UTF-8: save it as UTF-8")
			}
		}
	}
	return tokens, nil
}

// oddSpace matches a character that looks like a space, where YAML needs a real one. Web pages and chats have them.
var oddSpace = text.Regexp(`^(?: *|[^#]*?[:,-] *)([\x{a0}\x{2000}-\x{200b}\x{202f}\x{3000}])`)

// explainSpaces puts the first odd space before the errors, because they are about its consequences.
func (d *decoder) explainSpaces() {
	number := 0
	for line := range strings.Lines(d.source) {
		number++
		at := oddSpace().FindStringSubmatchIndex(line)
		if at == nil {
			continue
		}
		r, _ := utf8.DecodeRuneInString(line[at[2]:])
		name := "an unusual space"
		if r == '\u00a0' || r == '\u202f' {
			name = "a non-breaking space"
		}
		others := d.errs
		d.errs = nil
		position := &token.Position{Line: number, Column: utf8.RuneCountInString(line[:at[2]]) + 1}
		d.errorAt(&token.Token{Position: position}, fmt.Sprintf("%s (%U): want a normal space", name, r))
		d.errs = append(d.errs, others...)
		return
	}
}

// MayHaveLostLines reports whether a valid scenario looks as if its line ends were removed, as curl -d @FILE does. Then its
// first comment hides the rest: it has only comments, or one line with a comment.
func MayHaveLostLines(data []byte) bool {
	source, _ := text.Normalize(data)
	tokens, _ := tokenize(source)
	return slices.ContainsFunc(tokens, isComment) && (!strings.Contains(source, "\n") || len(slices.DeleteFunc(tokens, isComment)) == 0)
}
