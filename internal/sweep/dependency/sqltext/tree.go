package sqltext

import (
	"slices"
	"strings"
)

// This file groups the tokens of a statement into names, operators and parentheses.

// maxDepth is the number of parentheses within each other that are read.
const maxDepth = 100

// A node is a name with its qualifiers, an operator, a constant, or a pair of parentheses.
type node struct {
	kind    Kind
	word    string   // a symbol, or a word in lower case that may be a keyword; otherwise ""
	parts   []string // of a name such as shop.orders, in lower case and without quotes
	inner   nodes    // of parentheses or brackets, whose word is "("
	at, end int      // the indexes of its tokens
}

func (n node) is(words ...string) bool { return slices.Contains(words, n.word) }
func (n node) isName() bool            { return n.parts != nil }
func (n node) name() string            { return n.parts[len(n.parts)-1] }

type nodes []node

// get returns the node at an index, or an empty one.
func (all nodes) get(i int) node {
	if i < 0 || i >= len(all) {
		return node{}
	}
	return all[i]
}

// index returns the index of the first of some words, or the number of nodes.
func (all nodes) index(words ...string) int {
	for i, n := range all {
		if n.is(words...) {
			return i
		}
	}
	return len(all)
}

// skip leaves out some words at the beginning.
func (all nodes) skip(words ...string) nodes {
	for all.get(0).is(words...) {
		all = all[1:]
	}
	return all
}

// split returns the nodes between some separators.
func (all nodes) split(separators ...string) (items []nodes) {
	for len(all) > 0 {
		end := all.index(separators...)
		items = append(items, all[:end])
		all = all[min(end+1, len(all)):]
	}
	return items
}

// treeOf returns the nodes of a statement. ok is false if a parenthesis is too deep or has no partner; the nodes then end before it.
func treeOf(s Lexemes) (all nodes, ok bool) {
	var outer []nodes
	for i := 0; i < len(s) && len(outer) <= maxDepth; {
		n := nodeAt(s, i)
		i = n.end
		switch {
		case n.is("(", "["):
			n.word = "("
			outer = append(outer, append(all, n))
			all = nil
		case !n.is(")", "]"):
			all = append(all, n)
		case len(outer) == 0:
			return all, false
		default:
			parent := outer[len(outer)-1]
			parent[len(parent)-1].inner = all
			all, outer = parent, outer[:len(outer)-1]
		}
	}
	if len(outer) > 0 {
		return outer[0], false
	}
	return all, true
}

// operators have several symbols, and one of them alone would be a comparison. A longer one comes before its beginning.
var operators = [][]string{{"<", "=", ">"}, {"-", ">", ">"}, {"#", ">", ">"}, {"<", "="}, {">", "="}, {"<", ">"}, {"-", ">"}, {"#", ">"}, {"@", ">"}, {"=", ">"}}

func nodeAt(s Lexemes, i int) node {
	n := node{kind: s[i].Kind, at: i, end: i + 1}
	if n.kind == Symbol {
		n.word = s[i].Text
		if k := slices.IndexFunc(operators, func(symbols []string) bool { return s.Has(i, symbols...) }); k >= 0 {
			n.word, n.end = strings.Join(operators[k], ""), i+len(operators[k])
		}
		return n
	}
	if !mayBeName(s[i]) {
		return n
	}
	n.parts = []string{plainName(s[i].Text)}
	for s.Has(n.end, ".") && n.end+1 < len(s) && mayBeName(s[n.end+1]) {
		n.parts = append(n.parts, plainName(s[n.end+1].Text))
		n.end += 2
	}
	isHint := s.Has(i-1, "for") && s.HasOneOf(i, "join", "order", "group") // USE INDEX FOR JOIN begins no join
	if len(n.parts) == 1 && !isQuoted(s[i].Text) && !isHint {
		n.word = n.name()
	}
	return n
}

// mayBeName also holds for a text in double quotes, which is a name in MySQL with ANSI_QUOTES.
func mayBeName(l Lexeme) bool { return l.Kind == Word || isQuoted(l.Text) }

func isQuoted(token string) bool { return token[0] == '"' || token[0] == '`' }

func plainName(token string) string { return strings.ToLower(strings.Trim(token, "\"`")) }
