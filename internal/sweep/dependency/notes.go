package dependency

import (
	"slices"
	"sync"

	"github.com/fencepostmq/fencepost/internal/text"
)

// maxNotes is the number of notes in a noteList.
const maxNotes = 20

// A noteList has the first note of each kind about a dependency. The user gets each at once, too.
type noteList struct {
	name   string
	notice func(string) // may be nil

	mu           sync.Mutex
	kinds, texts []string
}

// add returns the note as the list has it, or "" if the list does not take it.
func (l *noteList) add(kind, note string) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if slices.Contains(l.kinds, kind) || len(l.kinds) == maxNotes {
		return ""
	}
	note = text.Printable(l.name + ": " + note)
	l.kinds, l.texts = append(l.kinds, kind), append(l.texts, note)
	if l.notice != nil {
		l.notice(note)
	}
	return note
}

func (l *noteList) list() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.texts)
}
