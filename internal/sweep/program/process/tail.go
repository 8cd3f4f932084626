package process

import (
	"strings"
	"sync"
	"unicode"

	"github.com/fencepostmq/fencepost/internal/text"
)

// tailSize is how much of a program's output a Tail keeps, in bytes.
const tailSize = 8 << 10

// A Tail keeps the end of what is written to it.
type Tail struct {
	mu    sync.Mutex
	tail  []byte
	isCut bool
}

func (t *Tail) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.tail = append(t.tail, p...)
	if excess := len(t.tail) - tailSize; excess > 0 {
		t.tail, t.isCut = append(t.tail[:0], t.tail[excess:]...), true
	}
	return len(p), nil
}

// String returns the text without colour codes. It leaves out a first word that may be cut, because the rest of an address looks like another address.
func (t *Tail) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := string(t.tail)
	if rest := strings.TrimLeftFunc(s, isOfAddress); t.isCut && len(s)-len(rest) <= maxAddress {
		s = rest
	}
	return text.StripEscapes(strings.ToValidUTF8(s, "?"))
}

// maxAddress is the length of the longest host name with a port.
const maxAddress = 253 + len(":65535")

func isOfAddress(r rune) bool {
	return unicode.IsLetter(r) || unicode.IsDigit(r) || strings.ContainsRune(".:-_[]", r)
}
