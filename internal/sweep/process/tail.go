package process

import (
	"strings"
	"sync"

	"github.com/fencepostmq/fencepost/internal/text"
)

// tailSize is how much of a program's output a Tail keeps, in bytes.
const tailSize = 8 << 10

// A Tail keeps the end of what is written to it.
type Tail struct {
	mu   sync.Mutex
	tail []byte
}

func (t *Tail) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.tail = append(t.tail, p...)
	if excess := len(t.tail) - tailSize; excess > 0 {
		t.tail = append(t.tail[:0], t.tail[excess:]...)
	}
	return len(p), nil
}

// String returns the text without colour codes.
func (t *Tail) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return text.StripEscapes(strings.ToValidUTF8(string(t.tail), "?"))
}
