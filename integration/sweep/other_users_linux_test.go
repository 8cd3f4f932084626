package sweep_test

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// The sweep runs as nobody. Its --setup passes the URL of the proxy through a pipe, and waits until the test has tried it as several users.
func TestProxyKeepsOutOtherUsers(t *testing.T) {
	original := newBilling(t, postgres.Get(t))
	if os.Geteuid() != 0 {
		t.Skip("only root can act as two other users")
	}
	t.Parallel()
	const nobody, stranger = 65534, 65533
	pipe := filepath.Join(confinedFolder(t), "pipe")
	for _, name := range []string{pipe + "-url", pipe + "-done"} {
		if output, err := exec.CommandContext(t.Context(), "mkfifo", "--mode=666", name).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, output)
		}
	}
	// With both ends open here, neither side blocks if the other fails.
	urls, done := openPipe(t, pipe+"-url"), openPipe(t, pipe+"-done")
	reached := make(chan map[uint32]bool, 1)
	go func() {
		byUser := map[uint32]bool{}
		if url, err := bufio.NewReader(urls).ReadString('\n'); err == nil {
			for _, user := range []uint32{0, nobody, stranger} {
				psql := exec.CommandContext(t.Context(), "psql", "-Xw", strings.TrimSpace(url), "-c", "select * from inbox")
				psql.Dir, psql.Env = "/", []string{"PATH=" + os.Getenv("PATH")}
				psql.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: user, Gid: user}}
				byUser[user] = psql.Run() == nil
			}
		}
		reached <- byUser
		done.WriteString(strings.Repeat("\n", 100)) // one for each run
	}()
	r, code := sweepScript(t, "exec ./service sql-inbox {dir}", "--dependency", "DATABASE_URL="+original, "--list", "--parallel", "1",
		"--may-write", filepath.Dir(pipe), "--setup", `echo "$DATABASE_URL" >`+pipe+"-url; read line <"+pipe+"-done")
	urls.Close()
	if byUser := <-reached; code != 0 || !byUser[0] || !byUser[nobody] || byUser[stranger] {
		t.Errorf("exit code %d, %s; by user, the copy was reached: %v", code, r.Error, byUser)
	}
}

func openPipe(t *testing.T, path string) *os.File {
	t.Helper()
	pipe, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { pipe.Close() })
	return pipe
}
