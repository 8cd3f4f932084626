package trial

import (
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file names the transactions of an application in the names of cells. No name depends on the order in which they arrive.

// The limits of the name of a write.
const (
	maxNameWords = 4
	maxNameRunes = 60
)

// WriteName returns the verb and the table of a statement, as in insert-invoices, and the first words of any other call.
func WriteName(w dependency.Write) string {
	byShape := nameOf(strings.TrimSuffix(w.Shape, dependency.InputMark))
	if w.SQL == nil {
		return byShape
	}
	for _, s := range w.SQL.Statements {
		if tables := slices.Concat(s.Inserts, slices.Sorted(maps.Keys(s.Sets)), s.Deletes); len(tables) > 0 {
			return nameOf(s.Verb + " " + tables[0])
		}
	}
	return byShape
}

// nameOf joins the first words of a text. It leaves out the parts with a digit, which may be the name of the run or a date.
func nameOf(s string) string {
	isBreak := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != '_' }
	var words []string
	for word := range strings.FieldsFuncSeq(strings.ToLower(s), isBreak) {
		parts := lists.Filter(strings.Split(word, "_"), func(part string) bool { return !strings.ContainsFunc(part, unicode.IsDigit) })
		if word := strings.Join(parts, "_"); word != "" && len(words) < maxNameWords {
			words = append(words, word)
		}
	}
	if words == nil {
		return "write"
	}
	name, _ := text.CutEnd(strings.Join(words, "-"), maxNameRunes)
	return name
}

// traits return what may tell a transaction from others that begin with the same write. The most readable come first.
var traits = []func(*dependency.Transaction) []string{laterWrites, setColumns, checksum}

func laterWrites(t *dependency.Transaction) (names []string) {
	for _, w := range t.Writes[1:] {
		names = append(names, WriteName(w))
	}
	return names
}

func setColumns(t *dependency.Transaction) (names []string) {
	for _, w := range t.Writes {
		if w.SQL == nil {
			continue
		}
		sets := w.SQL.First().Sets
		for _, table := range slices.Sorted(maps.Keys(sets)) {
			for _, column := range sets[table] {
				names = append(names, nameOf(column))
			}
		}
	}
	return names
}

func checksum(t *dependency.Transaction) []string {
	return []string{fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(t.Key())))}
}

// TransactionNames returns a different name for each transaction. That is its first write, and if others begin with the same write,
// also what sets it apart, as in insert-inbox+insert-invoices. One that comes again gets a number, as in insert-lines-2.
func TransactionNames(all []*dependency.Transaction) []string {
	byKey, names := map[string]*dependency.Transaction{}, map[string]string{}
	for _, t := range slices.Backward(all) {
		byKey[t.Key()], names[t.Key()] = t, WriteName(t.Writes[0])
	}
	for _, traitsOf := range traits {
		for range byKey { // each round splits the transactions that still share a name
			before := maps.Clone(names)
			for key, t := range byKey {
				var rivals []*dependency.Transaction
				for other, name := range before {
					if other != key && name == before[key] {
						rivals = append(rivals, byKey[other])
					}
				}
				names[key] += ownTrait(t, rivals, traitsOf)
			}
		}
	}
	var list []string
	seen := map[string]int{}
	for _, t := range all {
		list = append(list, Numbered(names[t.Key()], seen))
	}
	return list
}

// ownTrait returns + and the first trait of a transaction that some rival lacks, or "".
func ownTrait(t *dependency.Transaction, rivals []*dependency.Transaction, traitsOf func(*dependency.Transaction) []string) string {
	for _, trait := range traitsOf(t) {
		if !lists.Every(rivals, func(rival *dependency.Transaction) bool { return slices.Contains(traitsOf(rival), trait) }) {
			return "+" + trait
		}
	}
	return ""
}

// Numbered counts a name in seen, and adds the count from the second time on.
func Numbered(name string, seen map[string]int) string {
	seen[name]++
	if seen[name] > 1 {
		return fmt.Sprint(name, "-", seen[name])
	}
	return name
}
