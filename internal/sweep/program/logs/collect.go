// Package logs splits what a program prints into entries, and chooses the entries that a finding quotes: those after the fault
// that no run without faults has. It has no clock and no I/O. It does not hide secrets, so a text is cut only where a
// text.Redactor still recognizes them.
package logs

import (
	"bytes"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/fencepostmq/fencepost/internal/text"
)

// These limits bound the memory of a run whose program prints without end.
const (
	maxLine    = 16 << 10 // bytes of one line
	maxEntry   = 64 << 10 // bytes of one entry
	maxOfLevel = 2 << 20  // bytes of all entries of one level, so that chatter cannot displace errors
	entryCost  = 100      // bytes that an entry takes besides its text
	maxRepeats = 20       // entries with one shape, of which a later one may name the record of a finding
)

// cutMark follows a text that is cut. A Redactor hides the beginning of a secret before it.
const cutMark = " ..."

// An Entry is one line of a program's output, with the lines that belong to it, such as a stack trace.
type Entry struct {
	Seconds float64 `json:"seconds"` // when it was read, as in the timeline
	Process string  `json:"process,omitempty"`
	Text    string  `json:"text"`
}

// A Log has the first entries of each shape that the processes of one run have printed.
type Log struct {
	Entries []Entry
	Full    [levels]bool // entries with a new shape were dropped at maxOfLevel
}

// A Collector makes the Log of a run. The zero value is ready, and is safe for concurrent use.
type Collector struct {
	mu      sync.Mutex
	log     Log
	size    [levels]int
	repeats map[shape]int
	streams []*stream
}

// Stream returns the writer for the output of one start of a process. now returns the time in the timeline.
func (c *Collector) Stream(process string, now func() float64) io.Writer {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := &stream{to: c, process: process, now: now}
	c.streams = append(c.streams, s)
	return s
}

// Log ends the last entry of each stream, and returns the entries so far.
func (c *Collector) Log() Log {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range c.streams {
		s.endLine()
		s.endEntry()
	}
	return Log{slices.Clone(c.log.Entries), c.log.Full}
}

func (c *Collector) addLocked(e Entry) {
	s := shapeOf(e)
	size := c.size[s.level] + len(e.Text) + entryCost
	switch repeats := c.repeats[s]; {
	case repeats >= maxRepeats:
		return
	case repeats > 0 && size > maxOfLevel/2: // the other half is for new shapes
		return
	case size > maxOfLevel:
		c.log.Full[s.level] = true
		return
	}
	if c.repeats == nil {
		c.repeats = map[shape]int{}
	}
	c.repeats[s]++
	c.size[s.level] = size
	c.log.Entries = append(c.log.Entries, e)
}

// A stream splits the output of one process into entries. The lock of its Collector guards it.
type stream struct {
	to      *Collector
	process string
	now     func() float64

	line     []byte  // the start of the current line; it has more than maxLine bytes if the line is too long
	lastRead float64 // the time of the last Write
	entry    []byte
	began    float64 // the time of the entry's first line
	isCut    bool    // the entry lacks its latest line
	parser   parser
}

func (s *stream) Write(p []byte) (int, error) {
	now := s.now()
	s.to.mu.Lock()
	defer s.to.mu.Unlock()
	s.lastRead = now
	for part := range bytes.Lines(p) {
		s.line = append(s.line, part[:min(len(part), maxLine+1-len(s.line))]...)
		if part[len(part)-1] == '\n' {
			s.endLine()
		}
	}
	return len(p), nil
}

func (s *stream) endLine() {
	line := strings.TrimRight(text.StripEscapes(strings.ToValidUTF8(string(s.line), "?")), " \t\r\n")
	if len(s.line) > maxLine {
		line = cutAtWord(line)
	}
	s.line = s.line[:0]
	role, continues := s.parser.next(line)
	if !continues {
		s.endEntry()
	}
	if len(s.entry) == 0 {
		s.began = s.lastRead
	}
	limit := maxEntry
	if role != message {
		limit -= maxLine // the end of a long trace names the error or its cause
	}
	fits := len(s.entry)+len(line) <= limit
	if fits {
		s.entry = append(append(s.entry, line...), '\n')
	} else if !s.isCut {
		s.entry = append(s.entry, "\t"+cutMark+"\n"...)
	}
	s.isCut = !fits
}

func (s *stream) endEntry() {
	if entry := bytes.Trim(s.entry, "\n"); len(entry) > 0 {
		s.to.addLocked(Entry{s.began, s.process, string(entry)})
	}
	s.entry = s.entry[:0]
}

// maxQuoted is the length of the longest password in quotes that cutAtWord keeps whole, in bytes.
const maxQuoted = 256

// cutAtWord drops the last word of a line that was cut, because a Redactor does not recognize a URL's password without its @.
// It cuts after a quote if one is near, because password="a b" has a space.
func cutAtWord(line string) string {
	if quote := strings.LastIndexAny(line, `"'`); quote >= 0 && quote >= len(line)-maxQuoted {
		return line[:quote+1] + cutMark
	}
	return line[:max(0, strings.LastIndexAny(line, " \t\""))] + cutMark
}
