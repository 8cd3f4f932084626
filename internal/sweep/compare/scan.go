package compare

import (
	"bytes"
	"hash/crc32"
	"iter"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/fencepostmq/fencepost/internal/text"
)

const (
	// maxWord is the length of the longest word, in bytes. Longer ones are payload, not ids.
	maxWord = 128
	// minUnprefixed is the length of the shortest word that counts in binary data without its length before it.
	minUnprefixed = 6
	// maxNumeric is the length of the longest number or hex word that an output may have by chance.
	maxNumeric = 15
	// joiners join letters and digits to one word, as in o-05 and 17.50.
	joiners = "-_.@"
)

// eachField calls f for the key, the value and the value of each header. n is 0 for the key, 1 for the value and 2 for a header.
func eachField(r *Record, f func(n int, field []byte)) {
	f(0, r.Key)
	f(1, r.Value)
	for _, h := range r.Headers {
		f(2, h.Value)
	}
}

// isBinary reports whether a field is not text. A Protobuf message often begins with a line feed.
func isBinary(field []byte) bool {
	return !utf8.Valid(field) || bytes.HasPrefix(field, []byte("\n")) || slices.ContainsFunc(field, isControl)
}

// embeddedTexts yields the parts of a binary field that are JSON, lines of a table, or the path of a call. One unreadable record
// in a batch must not hide the short ids of the others. Other text is left out, because its end may depend on the next byte.
func embeddedTexts(field []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		if !isBinary(field) {
			return
		}
		isNoText := func(r rune) bool { return r == utf8.RuneError || r < ' ' && isControl(byte(r)) }
		for part := range bytes.FieldsFuncSeq(field, isNoText) {
			if embeddedText().Match(part) && !yield(bytes.TrimLeft(part, "\n")) {
				return
			}
		}
	}
}

var embeddedText = text.Regexp(`":|[,|\t].*\n|\n.*[,|\t]|^(POST|PUT|PATCH|DELETE) /`)

// isControl reports whether a byte is a control character that text does not have.
func isControl(c byte) bool {
	switch c {
	case '\t', '\n', '\r':
		return false
	}
	return c < ' '
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

func isJoiner(c byte) bool { return strings.IndexByte(joiners, c) >= 0 }

// isLetter reports whether a byte is a digit or a part of a letter.
func isLetter(c byte, binary bool) bool {
	if c >= utf8.RuneSelf {
		return !binary // in binary data, only ASCII makes words
	}
	lower := c | 0x20
	return isDigit(c) || 'a' <= lower && lower <= 'z'
}

// isNumeric reports whether a word is very short, or a short number or hex word.
func isNumeric(w string) bool {
	return len(w) <= 2 || len(w) <= maxNumeric && strings.Trim(w, "0123456789abcdefABCDEF"+joiners) == ""
}

// appendFolded appends text in lower case, as far as it is ASCII. Its length does not change.
func appendFolded(to, text []byte) []byte {
	for _, c := range text {
		if 'A' <= c && c <= 'Z' {
			c |= 0x20
		}
		to = append(to, c)
	}
	return to
}

// wordEnd returns the end of the word that begins at start, or an end beyond start+maxWord if it is longer.
func wordEnd(field []byte, start int, binary bool) int {
	end := start
	for end < len(field) && end-start <= maxWord {
		if !isLetter(field[end], binary) {
			joinsLetter := isJoiner(field[end]) && end+1 < len(field) && isLetter(field[end+1], binary)
			if !joinsLetter {
				break
			}
		}
		end++
	}
	return end
}

// prefixedLengths returns the lengths that a byte announces in Protobuf, in Avro and in MessagePack.
// A length is 0 if no string begins with that byte in the format.
func prefixedLengths(c byte) [3]int {
	lengths := [3]int{int(c)}
	if c%2 == 0 {
		lengths[1] = int(c / 2) // Avro's zigzag encoding
	}
	if c&0xe0 == 0xa0 {
		lengths[2] = int(c & 0x1f) // MessagePack's fixstr
	}
	return lengths
}

// eachWord calls f for the words of a field of the input.
func eachWord(field []byte, f func(text []byte)) {
	binary := isBinary(field)
	next := 0 // where the next word may begin
	for i := range field {
		if !isLetter(field[i], binary) {
			continue
		}
		if binary && i > 0 { // the bytes around a string may be letters by chance
			for _, n := range prefixedLengths(field[i-1]) {
				if n > 2 && n <= maxWord && i+n <= wordEnd(field, i, true) {
					f(field[i : i+n])
				}
			}
		}
		followsLetter := i > 0 && isLetter(field[i-1], binary)
		if i < next || followsLetter {
			continue
		}
		next = wordEnd(field, i, binary)
		if next-i <= maxWord {
			f(field[i:next])
		}
	}
}

// A wordMatch is a word of the input in an output. For a numeric word the field matters, too, because a counter in another
// field has the same numbers.
type wordMatch struct {
	word  int32
	field uint32
}

// A scanner finds words of the input in outputs. It reuses its memory.
type scanner struct {
	index  *Index
	folded []byte
	times  []timeWord
	seen   []wordMatch
}

// matches returns the matches in one output, each once, in the order of the input. They are valid until the next call.
func (s *scanner) matches(r *Record) []wordMatch {
	s.seen = s.seen[:0]
	if len(s.index.ids) == 0 {
		return nil
	}
	eachField(r, func(n int, field []byte) {
		s.scan(n, field)
		for part := range embeddedTexts(field) {
			s.scan(n, part)
		}
	})
	slices.SortFunc(s.seen, func(a, b wordMatch) int {
		if a.word != b.word {
			return int(a.word - b.word)
		}
		return int(int64(a.field) - int64(b.field))
	})
	return slices.Compact(s.seen)
}

// scan adds the matches in a key, a value or a header to s.seen. n is that of eachField.
func (s *scanner) scan(n int, field []byte) {
	s.folded = appendFolded(s.folded[:0], field)
	binary := isBinary(field)
	column := uint32(n) << 16 // so that the columns of a key differ from those of a value
	s.times = appendTimes(s.times[:0], field, binary)
	otherTimes := slices.DeleteFunc(s.times, s.index.times.has)
	for i := 0; i < len(field); i++ {
		if c := field[i]; !isLetter(c, binary) {
			if !binary && endsColumn(c) {
				column++
			}
			continue
		}
		if isIn(&otherTimes, i) {
			continue
		}
		id, length := int32(0), 0
		if binary && i > 0 {
			id, length = s.matchPrefixed(i, field[i-1])
		}
		if length == 0 && (i == 0 || !isLetter(field[i-1], binary)) {
			id, length = s.matchDelimited(i, binary)
		}
		if length == 0 {
			continue
		}
		seen := wordMatch{word: id}
		if s.index.words[id].tier == numeric {
			seen.field = column
			if !binary {
				seen.field = fieldOf(s.folded[:i], column)
			}
		}
		s.seen = append(s.seen, seen)
		i += length - 1
	}
}

func endsColumn(c byte) bool { return c == '|' || c == ',' || c == '\t' }

// matchPrefixed returns the word at start whose length the byte before it announces. The length is 0 if there is none.
func (s *scanner) matchPrefixed(start int, prefix byte) (id int32, length int) {
	lengths := prefixedLengths(prefix)
	const wireTypeMask, lengthDelimited = 7, 2
	hasProtobufTag := start >= 2 && s.folded[start-2]&wireTypeMask == lengthDelimited
	if !hasProtobufTag {
		// Try Avro's length first. Protobuf's is twice as long, and could read the id 1 and the next byte as the id 12.
		lengths[0], lengths[1] = lengths[1], lengths[0]
	}
	for _, n := range lengths {
		if n > 0 && start+n <= len(s.folded) {
			if id, ok := s.index.ids[string(s.folded[start:start+n])]; ok {
				return id, n
			}
		}
	}
	return 0, 0
}

// matchDelimited returns the longest word of the input at start that no letter follows, such as o-01 in o-01.pdf.
// The length is 0 if there is none.
func (s *scanner) matchDelimited(start int, binary bool) (id int32, length int) {
	text := s.folded
	whole := wordEnd(text, start, binary)
	for end := whole; end > start && (!binary || end-start >= minUnprefixed); end-- {
		if end < len(text) && isLetter(text[end], binary) {
			continue
		}
		id, ok := s.index.ids[string(text[start:end])]
		if !ok {
			continue
		}
		if s.index.words[id].tier != numeric {
			return id, end - start
		}
		if end == whole && !isJoined(text, start, end) { // the id 7 is not in 7.50 or in 7:15
			return id, end - start
		}
	}
	return 0, 0
}

// isJoined reports whether text[start:end] is a part of a longer word, or of a time of day.
func isJoined(text []byte, start, end int) bool {
	if start >= 2 {
		previous, separator := text[start-2], text[start-1]
		if isJoiner(separator) && isLetter(previous, false) {
			return true // 05 in o-05
		}
		if separator == ':' && isDigit(previous) {
			return true // 15 in 10:15
		}
	}
	return end+1 < len(text) && text[end] == ':' && isDigit(text[end+1]) // 10 in 10:15
}

// fieldOf identifies the field of a value by the text before the value. It returns a hash of the name in "name": or name=,
// or column if there is no name.
func fieldOf(before []byte, column uint32) uint32 {
	before = bytes.TrimRight(before[max(0, len(before)-maxWord):], ` "`)
	if len(before) == 0 || before[len(before)-1] != ':' && before[len(before)-1] != '=' {
		return column
	}
	name := bytes.TrimRight(before[:len(before)-1], ` "`)
	return crc32.ChecksumIEEE(name[bytes.LastIndexAny(name, ` ",{`)+1:])
}
