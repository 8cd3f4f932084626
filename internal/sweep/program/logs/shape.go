package logs

import (
	"hash/maphash"
	"strings"
	"unicode"
)

// This file tells whether two entries are alike, and how serious an entry is.

// A level is how serious an entry is.
type level int

const (
	failure level = iota // an error or a stack trace
	notable              // a warning, or an entry without a level
	routine              // the program calls it info or debug
	levels
)

// A shape is equal for entries that differ only in ids, numbers and times.
type shape struct {
	level level
	hash  uint64
}

var seed = maphash.MakeSeed()

func shapeOf(e Entry) shape {
	content := e.Text
	if f, ok := parseJSON(content); ok {
		content = f.level + " " + f.message + " " + f.err
	}
	var h maphash.Hash
	h.SetSeed(seed)
	h.WriteString(e.Process)
	for word := range strings.FieldsFuncSeq(content, isSeparator) {
		if !varies(word) {
			h.WriteString(" ")
			h.WriteString(word)
		}
	}
	return shape{levelOf(content), h.Sum64()}
}

// isSeparator leaves o-01 and a UUID one word.
func isSeparator(r rune) bool {
	return !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != '-' && r != '_'
}

// A generated id may have no digit by chance. These are the lengths from which a word is taken for one.
const (
	minHex    = 6  // if it has only the letters a to f
	minRandom = 16 // if it has many capitals, as in base32 or base64
)

// varies reports whether a word is a number, a time or an id.
func varies(word string) bool {
	var upper, hex int
	for _, r := range word {
		switch {
		case unicode.IsDigit(r):
			return true
		case 'a' <= r && r <= 'f':
			hex++
		case unicode.IsUpper(r):
			upper++
		}
	}
	if hex == len(word) {
		return len(word) >= minHex
	}
	if len(word) < minRandom || upper <= len(word)/4 {
		return false
	}
	isConstant := strings.Contains(word, "_") && word == strings.ToUpper(word) // such as UNKNOWN_MEMBER_ID
	return !isConstant
}

// levelOf goes by the level that an entry states, and otherwise by its words.
func levelOf(entry string) level {
	if hasFrame(entry) {
		return failure
	}
	first, _, _ := strings.Cut(entry, "\n")
	guess, before := notable, "level"
	for word := range strings.FieldsFuncSeq(first, func(r rune) bool { return !unicode.IsLetter(r) }) {
		lower := strings.ToLower(word)
		// A level is the first word, follows level=, or is in capitals. In "no info for o-01" it is none.
		if stated, ok := levelNames[lower]; ok && (before == "level" || word == strings.ToUpper(word)) {
			return stated
		}
		if strings.HasSuffix(lower, "error") || strings.HasSuffix(lower, "exception") || strings.HasPrefix(lower, "fail") {
			guess = failure
		}
		before = lower
	}
	return guess
}

var levelNames = map[string]level{
	"panic": failure, "fatal": failure, "critical": failure, "severe": failure, "error": failure,
	"warning": notable, "warn": notable,
	"info": routine, "debug": routine, "trace": routine,
}
