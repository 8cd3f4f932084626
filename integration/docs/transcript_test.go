package docs_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

const (
	// commandTimeout is long because of the sweeps.
	commandTimeout = 5 * time.Minute

	// serveTimeout is how long to wait for the output of a broker that starts.
	serveTimeout = 30 * time.Second

	// outputTimeout is how long to wait for the output of a command that has ended, because one of its child
	// processes may still have it open.
	outputTimeout = time.Second
)

// workDir has the binary of fencepost. TestMain deletes it.
var workDir string

// build builds fencepost once.
var build = sync.OnceValues(func() (bin string, err error) {
	if err := fixture.DependOn("../../examples", "../../packages"); err != nil {
		return "", err
	}
	if workDir, err = os.MkdirTemp("", "fencepost-docs-"); err != nil {
		return "", err
	}
	bin = filepath.Join(workDir, "bin")
	_, err = fixture.BuildCommand("../..", bin)
	return bin, err
})

// A client is a program that commands of the pages need.
type client struct {
	word      *regexp.Regexp // matches commands that need it
	name      string
	install   string
	installed func() bool
}

var clients = []client{
	{regexp.MustCompile(`\b(python3|pytest)\b`), "confluent-kafka", "examples/install python", stamped("python")},
	{regexp.MustCompile(`\b(node|npx)\b`), "kafkajs", "examples/install node", stamped("node")},
	{regexp.MustCompile(`\bmvn\b`), "the Java client", "examples/install java", stamped("m2")},
	{regexp.MustCompile(`\bkcat\b`), "kcat", "integration/install", onPath("kcat")},
	{regexp.MustCompile(`\bcurl\b`), "curl", "apt-get install curl", onPath("curl")},
	{regexp.MustCompile(`\bsqlite3\b`), "sqlite3", "apt-get install sqlite3", onPath("sqlite3")},
	{regexp.MustCompile(`\bjq\b`), "jq", "apt-get install jq", onPath("jq")},
}

// stamped reports whether examples/install has installed a directory.
func stamped(folder string) func() bool {
	return func() bool {
		_, err := os.Stat(filepath.Join("../../.cache/examples", folder, "stamp"))
		return err == nil
	}
}

func onPath(name string) func() bool {
	return func() bool {
		_, err := exec.LookPath(name)
		return err == nil
	}
}

// needed returns the clients that commands run, directly or through a file of the page that they name, such as a scenario.
func needed(commands []command, files map[string]string) []client {
	var text string
	for _, c := range commands {
		text += c.text + "\n"
		for name, content := range files {
			if strings.Contains(c.text, name) {
				text += content + "\n"
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(clients), func(c client) bool { return !c.word.MatchString(text) })
}

func TestNeeded(t *testing.T) {
	files := map[string]string{"billing.yaml": "sweep: {command: python3 billing.py}", "other.yaml": "sweep: {command: node app.js}"}
	if got := needed([]command{{text: "fencepost sweep --scenario billing.yaml"}}, files); len(got) != 1 || got[0].name != "confluent-kafka" {
		t.Errorf("got %v", got)
	}
}

// missing returns a message if one of the clients is not installed.
func missing(clients []client) string {
	for _, c := range clients {
		if !c.installed() {
			return fmt.Sprintf("%s is not installed: run %s", c.name, c.install)
		}
	}
	return ""
}

// A transcript runs the commands of one page. They share a directory with a copy of the examples, and a
// broker if they start one.
type transcript struct {
	dir    string
	env    []string
	files  map[string]string // that the page has written, by name
	server *server
}

func newTranscript(t *testing.T) *transcript {
	t.Helper()
	tier.Need(t, tier.EndToEnd)
	bin, err := build()
	if err != nil {
		t.Fatal(err)
	}
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	cache := filepath.Join(root, ".cache")
	s := &transcript{dir: t.TempDir(), files: map[string]string{}, env: append(os.Environ(),
		"PATH="+strings.Join([]string{bin, cache + "/examples/python/bin", os.Getenv("PATH")}, string(os.PathListSeparator)),
		"MAVEN_OPTS=-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Dmaven.repo.local="+cache+"/examples/m2",
		"NODE_PATH="+cache+"/examples/node/node_modules",
		"FENCEPOST_BINARY="+bin+"/fencepost",
		"PYTHONDONTWRITEBYTECODE=1", "NO_COLOR=1", "CI=true",
	)}
	if err := s.copyExamples(root, cache); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if s.server != nil {
			s.server.stop()
		}
	})
	return s
}

// copyExamples copies the examples, except those in Go, which need the module around them.
func (s *transcript) copyExamples(root, cache string) error {
	for _, example := range []string{"python", "node", "java", "billing", "kcat"} {
		from := filepath.Join(root, "examples", example)
		err := filepath.WalkDir(from, func(path string, e fs.DirEntry, err error) error {
			name, _ := filepath.Rel(root, path)
			switch {
			case err != nil:
				return err
			case e.IsDir() && (e.Name() == "target" || e.Name() == "node_modules" || strings.HasSuffix(e.Name(), "cache__")):
				return fs.SkipDir
			case e.IsDir():
				return os.MkdirAll(filepath.Join(s.dir, name), 0o755)
			case !e.Type().IsRegular():
				return nil
			}
			text, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			return os.WriteFile(filepath.Join(s.dir, name), text, 0o644)
		})
		if err != nil {
			return err
		}
	}
	modules := filepath.Join(cache, "examples/node/node_modules")
	return os.Symlink(modules, filepath.Join(s.dir, "examples/node/node_modules"))
}

// write writes a file that a page shows.
func (s *transcript) write(t *testing.T, name, text string) {
	t.Helper()
	s.files[name] = text
	if err := os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// run runs the commands of a block and compares their output and exit codes.
func (s *transcript) run(t *testing.T, b block) {
	all := commands(b.lines)
	if why := missing(needed(all, s.files)); why != "" {
		t.Fatal(why)
	}
	if slices.ContainsFunc(all, func(c command) bool { return strings.Contains(c.text, "$DATABASE_URL") }) {
		s.env = append(s.env, "DATABASE_URL="+servertest.StartPostgres(t).NewDatabase(t, ""))
	}
	for _, c := range all {
		got, code := s.runCommand(t, c)
		if code != c.code {
			t.Errorf("$ %s\ngot exit code %d, want %d:\n%s", c.text, code, c.code, got)
			continue
		}
		checkOutput(t, b.file, c.source, c.output, got)
	}
}

// killServer is the command that stops the broker of a page.
const killServer = "kill %1; wait"

func (s *transcript) runCommand(t *testing.T, c command) (output string, code int) {
	text, serves := strings.CutSuffix(c.text, " &")
	switch {
	case serves:
		return s.serve(t, text, c.output), 0
	case c.text == killServer && s.server != nil:
		return s.server.shown(s.server.stop()), s.server.cmd.ProcessState.ExitCode()
	}
	return s.bash(t, c.text)
}

// bash runs a command and returns its output.
func (s *transcript) bash(t *testing.T, text string) (output string, code int) {
	ctx, cancel := context.WithTimeout(t.Context(), commandTimeout)
	defer cancel()
	cmd := s.command(ctx, s.server.real(text))
	out, err := cmd.CombinedOutput()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) && !errors.Is(err, exec.ErrWaitDelay) || ctx.Err() != nil {
		t.Fatalf("$ %s: %v (%v)\n%s", text, err, ctx.Err(), out)
	}
	return s.server.shown(goDownload.ReplaceAllString(string(out), "")), cmd.ProcessState.ExitCode()
}

// goDownload matches what the go command prints only if its cache lacks a module.
var goDownload = regexp.MustCompile(`(?m)^go: downloading .*\n`)

var goCommand = regexp.MustCompile(`\bgo (test|run) `)

// command returns a command with its own process group, which is killed with it.
func (s *transcript) command(ctx context.Context, text string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "bash", "-c", text)
	cmd.Dir, cmd.Env = s.dir, append(s.env, s.server.env()...)
	if goCommand.MatchString(text) {
		cmd.Dir = "../.."
	}
	fixture.KillWithChildren(cmd)
	cmd.WaitDelay = outputTimeout
	return cmd
}

// A server is a fencepost that runs during the other commands of a page. It may be nil.
type server struct {
	cmd         *exec.Cmd
	kafka, http string // HOST:PORT; of Kafka one for each broker, separated by commas
	mu          sync.Mutex
	output      bytes.Buffer
	read        int           // bytes of output that rest has returned
	printed     chan struct{} // after new output
	ended       chan struct{}
	stopping    sync.Once
}

// Addresses in the pages. The ports of further brokers follow the first one.
const shownKafka, shownHTTP = 9092, "127.0.0.1:9644"

// servesAt matches the output of a broker that serves, without --ready json and with it.
var servesAt = regexp.MustCompile(`(?s)(?:Kafka at |"bootstrap_servers":")([\d.:,]+)(?:, seed |").*?http://(127\.0\.0\.1:\d+)["\n]`)

// serve starts a broker on free ports. It returns the first output as soon as it matches the page.
func (s *transcript) serve(t *testing.T, text, want string) string {
	t.Helper()
	if s.server != nil {
		s.server.stop()
		s.server = nil
	}
	v := &server{printed: make(chan struct{}, 1), ended: make(chan struct{})}
	v.cmd = s.command(context.Background(), "exec "+text+" --listen 127.0.0.1:0 --http 127.0.0.1:0 --log-level warn")
	v.cmd.Stdout, v.cmd.Stderr = v, v
	if err := v.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		v.cmd.Wait() // ProcessState has the exit code
		close(v.ended)
	}()
	s.server = v
	timeout := time.NewTimer(serveTimeout)
	defer timeout.Stop()
	for {
		select {
		case <-v.printed:
		case <-v.ended:
			t.Fatalf("$ %s & ended: %s", text, v.rest())
		case <-timeout.C:
			if v.kafka == "" {
				t.Fatalf("$ %s & did not print its address", text)
			}
			return v.shown(v.rest())
		}
		if v.findAddresses() && mismatch(want, v.shown(v.text())) == "" {
			return v.shown(v.rest())
		}
	}
}

// findAddresses reports whether the broker has printed its addresses.
func (v *server) findAddresses() bool {
	if found := servesAt.FindStringSubmatch(v.text()); found != nil {
		v.kafka, v.http = found[1], found[2]
	}
	return v.kafka != ""
}

// Write implements io.Writer for the output of the broker.
func (v *server) Write(b []byte) (int, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.output.Write(b)
	select {
	case v.printed <- struct{}{}:
	default:
	}
	return len(b), nil
}

// text returns the whole output.
func (v *server) text() string {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.output.String()
}

// rest returns the output since the last call.
func (v *server) rest() string {
	v.mu.Lock()
	defer v.mu.Unlock()
	text := v.output.String()[v.read:]
	v.read = v.output.Len()
	return text
}

// stop stops the broker and returns its last output.
func (v *server) stop() string {
	v.stopping.Do(func() {
		v.cmd.Process.Signal(syscall.SIGTERM) // it may have ended
		<-v.ended
	})
	return v.rest()
}

func (v *server) env() []string {
	if v == nil {
		return nil
	}
	return []string{"FENCEPOST_HTTP=http://" + v.http, "KAFKA_BOOTSTRAP_SERVERS=" + v.kafka}
}

// real replaces the addresses of the page with those of the broker.
func (v *server) real(text string) string {
	if v == nil {
		return text
	}
	addresses := []string{shownHTTP, v.http}
	for i, kafka := range strings.Split(v.kafka, ",") {
		addresses = append(addresses, fmt.Sprint("127.0.0.1:", shownKafka+i), kafka)
	}
	return strings.NewReplacer(addresses...).Replace(text)
}

// shown replaces the addresses of the broker with those of the page.
func (v *server) shown(text string) string {
	if v == nil {
		return text
	}
	addresses := []string{v.http, shownHTTP}
	for i, kafka := range strings.Split(v.kafka, ",") {
		addresses = append(addresses, kafka, fmt.Sprint("127.0.0.1:", shownKafka+i))
	}
	return strings.NewReplacer(addresses...).Replace(text)
}
