package clients

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
)

// clientTimeout is how long a program may run. It is long enough for a busy machine.
const clientTimeout = 4 * time.Minute

// shutdownTimeout is how long a program may take to leave its group.
const shutdownTimeout = 30 * time.Second

// A produceResult is what a producer reported for a record.
type produceResult struct {
	Topic     string `json:"topic"`
	N         int    `json:"n"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
	Error     string `json:"error,omitempty"`
}

// A consumedRecord is a record that a consumer has read and committed.
type consumedRecord struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
	Key       string `json:"key"`
	Header    string `json:"header"`
}

// An adminResult is what an admin client reported.
type adminResult struct {
	Version    string   `json:"version"` // of the client
	Listed     []string `json:"listed"`
	Partitions int      `json:"partitions"`
}

// A program is a running client.
type program struct {
	cmd    *exec.Cmd
	input  io.Closer
	cancel context.CancelFunc
	errors bytes.Buffer
	lines  chan string // of standard output; closed at its end
	ended  chan struct{}
	err    error // how it ended
}

// start starts the client's program. It is killed at the end of the test.
func (c *client) start(t *testing.T, addr string, args ...string) *program {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), clientTimeout)
	command := append(c.command(t), args...)
	p := &program{cmd: exec.CommandContext(ctx, command[0], command[1:]...), cancel: cancel,
		lines: make(chan string, 4096), ended: make(chan struct{})}
	p.cmd.Env = append(append(os.Environ(), "KAFKA_BOOTSTRAP_SERVERS="+addr), c.environment(t)...)
	p.cmd.Stderr = &p.errors
	fixture.KillWithChildren(p.cmd)
	output, err := p.cmd.StdoutPipe()
	if err == nil {
		p.input, err = p.cmd.StdinPipe()
	}
	if err == nil {
		err = p.cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	go p.collect(output)
	t.Cleanup(func() {
		cancel()
		for range p.lines {
		}
		<-p.ended
		if t.Failed() && p.errors.Len() > 0 {
			t.Logf("standard error of %s %s: %s", c.name, args, shorten(p.errors.String()))
		}
	})
	return p
}

// collect reads the output of the program until it ends.
func (p *program) collect(output io.Reader) {
	for in := bufio.NewScanner(output); in.Scan(); {
		if strings.HasPrefix(in.Text(), "{") {
			p.lines <- in.Text()
		}
	}
	close(p.lines)
	p.err = p.cmd.Wait()
	close(p.ended)
}

// end closes the program's input and waits for its end.
func (p *program) end(t *testing.T) {
	t.Helper()
	p.input.Close()
	late := time.AfterFunc(shutdownTimeout, p.cancel)
	defer late.Stop()
	for range p.lines {
	}
	if <-p.ended; p.err != nil {
		t.Errorf("the program ended with %v", p.err)
	}
}

func shorten(text string) string {
	const shown = 6000
	if len(text) > shown {
		return text[:shown/2] + "\n...\n" + text[len(text)-shown/2:]
	}
	return text
}

// decode parses one line of a program's output.
func decode[T any](t *testing.T, line string) (v T) {
	t.Helper()
	if err := json.Unmarshal([]byte(line), &v); err != nil {
		t.Errorf("%q: %v", line, err)
	}
	return v
}

// produce runs the program to its end, and returns the results by topic.
func (c *client) produce(t *testing.T, addr string, jobs []string) map[string][]produceResult {
	t.Helper()
	p := c.start(t, addr, append([]string{"produce"}, jobs...)...)
	byTopic := map[string][]produceResult{}
	for line := range p.lines {
		o := decode[produceResult](t, line)
		byTopic[o.Topic] = append(byTopic[o.Topic], o)
	}
	if <-p.ended; p.err != nil {
		t.Errorf("the program ended with %v", p.err)
	}
	return byTopic
}
