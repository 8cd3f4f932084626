package compare

// A cursor is a position in a text. It reads dates and times, for which a regular expression is too slow.
type cursor struct {
	text []byte
	at   int
}

// has reports whether the text goes on with a layout, in which 0 stands for any digit.
func (c cursor) has(layout string) bool {
	if c.at < 0 || c.at+len(layout) > len(c.text) {
		return false
	}
	for i := range len(layout) {
		got, want := c.text[c.at+i], layout[i]
		isAnyDigit := want == '0' && isDigit(got)
		if got != want && !isAnyDigit {
			return false
		}
	}
	return true
}

// follows reports whether the text before c ends with a layout.
func (c cursor) follows(layout string) bool { return cursor{c.text, c.at - len(layout)}.has(layout) }

// skip moves past a layout if the text goes on with it.
func (c *cursor) skip(layout string) bool {
	if !c.has(layout) {
		return false
	}
	c.at += len(layout)
	return true
}

// skipAll moves past the bytes of a class, and returns their number.
func (c *cursor) skipAll(is func(byte) bool) (n int) {
	for ; c.at < len(c.text) && is(c.text[c.at]); c.at++ {
		n++
	}
	return n
}

func (c cursor) countBefore(is func(byte) bool) (n int) {
	for n < c.at && is(c.text[c.at-n-1]) {
		n++
	}
	return n
}

func (c cursor) isAtLetter() bool { return c.at < len(c.text) && isLetter(c.text[c.at], false) }

func (c cursor) followsLetter() bool { return c.at > 0 && isLetter(c.text[c.at-1], false) }

// continuesWord reports whether a word that comes to c goes on.
func (c cursor) continuesWord() bool { return wordEnd(c.text, c.at, false) > c.at }

// followsWord reports whether a word that began earlier goes on at c.
func (c cursor) followsWord() bool {
	isAfterJoiner := c.at > 0 && isJoiner(c.text[c.at-1])
	return c.followsLetter() || isAfterJoiner && cursor{c.text, c.at - 1}.followsLetter()
}

func isSpace(c byte) bool { return c == ' ' }

func isASCIILetter(c byte) bool { return isLetter(c, true) && !isDigit(c) }
