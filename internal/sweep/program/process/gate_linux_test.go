//go:build !portable

package process

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func openGate(t *testing.T, allows func(*Gate, Destination) bool) *Gate {
	t.Helper()
	if err := ProbeGate(); err != nil {
		t.Skip("this system has no gate: ", err)
	}
	g, err := OpenGate("GATE="+t.Name(), allows)
	if err != nil {
		t.Fatal(err)
	}
	return g
}

func TestGate(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	address := netip.MustParseAddrPort(l.Addr().String())
	for _, allows := range []bool{false, true} {
		var asked atomic.Int32
		g := openGate(t, func(g *Gate, to Destination) bool {
			if to.Address == address && !g.Serves(to) {
				asked.Add(1)
			}
			return allows
		})
		script := fmt.Sprintf("(: </dev/udp/127.0.0.1/%d) && (: </dev/tcp/127.0.0.1/%[1]d)", address.Port())
		code, err := Command{Args: []string{"bash", "-c", script}, Gate: g, Stdout: io.Discard, Stderr: io.Discard}.Run(t.Context())
		own, errOwn := net.Dial("tcp", address.String()) // this process stays free
		g.Close()
		if err != nil || errOwn != nil {
			t.Fatal(err, errOwn)
		}
		own.Close()
		if (code == 0) != allows || asked.Load() != 1 {
			t.Errorf("allowed: %v; exit code %d, after %d questions", allows, code, asked.Load())
		}
	}
}

// describeTree returns all that a change in a folder would show in.
func describeTree(t *testing.T, root string) string {
	t.Helper()
	var all strings.Builder
	err := filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
		var s unix.Stat_t
		err = errors.Join(err, unix.Lstat(path, &s))
		fmt.Fprintln(&all, path, s.Size, s.Mode, s.Nlink, s.Mtim, s.Ctim)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all.String()
}

// Each script begins in own, where it may write. want is the file in user that is refused.
func TestGateGuardsFiles(t *testing.T) {
	for script, want := range map[string]string{
		"echo x >../user/a": "a", "echo x >>link": "a", `: <>"$PWD/../user/a"`: "a", "cd folder/sub && echo x >../a": "a", "echo x >folder/sub/../new": "new",
		"echo x >dangling": "new", "exec 3<link && echo x >/dev/fd/3": "a", "ln folder/a hard": "a", "truncate -s 0 link": "a", "cp file link": "a",
		"rm folder/a": "a", "find ../user -name a -delete": "a", "mv file folder/a": "a", "mv folder/a moved": "a", "rmdir folder/sub": "sub",
		"mkdir folder/new": "new", "ln -s a folder/new": "new", "ln file folder/new": "new", "mkfifo folder/new": "new",
		"chmod 0 link": "a", `chown "$(id -u)" link`: "a", "touch -c link": "a",

		"cat link": "", "rm link folder": "", "mv file link": "", "cp -p link copy && ln copy hard": "", "touch -h link": "",
		`mkdir -p "$PWD/../user/sub" && rm -f folder/missing`: "", "echo x >/dev/null >/dev/stderr": "", "echo x >>/dev/stdout": "",
		"exec >out && echo x >/dev/stdout": "", "exec 3>gone && rm gone && echo x >/dev/fd/3": "",
	} {
		t.Run(script, func(t *testing.T) {
			dir, _ := filepath.EvalSymlinks(t.TempDir())
			const layout = "mkdir -p own user/sub && echo rows | tee user/a >own/file && ln -s ../user/a own/link && ln -s ../user own/folder && ln -s ../user/new own/dangling"
			if output, err := exec.Command("env", "-C", dir, "sh", "-c", layout).CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, output)
			}
			own, user := filepath.Join(dir, "own"), filepath.Join(dir, "user")
			before := describeTree(t, user)
			var refused atomic.Value
			refused.Store("")
			g := openGate(t, func(_ *Gate, to Destination) bool {
				isOpen := strings.HasPrefix(to.File, own+"/") || to.File == "/dev/null" || strings.HasPrefix(to.File, "/proc/")
				if !isOpen && to.File != "" {
					refused.Store(strings.TrimPrefix(to.File, user+"/"))
				}
				return isOpen
			})
			defer g.Close()
			output := new(Tail)
			code, err := Command{Args: []string{"sh", "-c", script}, Dir: own, Gate: g, Stdout: output, Stderr: output}.Run(t.Context())
			if err != nil || (code != 0) != (want != "") || refused.Load() != want {
				t.Errorf("exit code %d, %v; refused %q:\n%s", code, err, refused.Load(), output)
			}
			if after := describeTree(t, user); after != before {
				t.Errorf("before:\n%safter:\n%s", before, after)
			}
			if err := os.WriteFile(filepath.Join(user, "a"), nil, 0o600); err != nil {
				t.Errorf("another process cannot write: %v", err)
			}
		})
	}
}

// The gate decides before the kernel does, so the test needs neither these calls nor a file system with attributes.
func TestGateGuardsAttributes(t *testing.T) {
	dir, _ := filepath.EvalSymlinks(t.TempDir())
	file := must(os.Open(dir))
	defer file.Close()
	var asked atomic.Value
	g := openGate(t, func(_ *Gate, to Destination) bool {
		asked.Store(to.File)
		return false
	})
	defer g.Close()
	const setExtended = 0x401c5820 // FS_IOC_FSSETXATTR
	for name, c := range map[string]struct {
		number, argument uintptr
		want             string
	}{
		"file_setattr": {unix.SYS_FILE_SETATTR, 0, dir},
		"chattr +d":    {unix.SYS_IOCTL, unix.FS_IOC_SETFLAGS, dir},
		"chattr -p":    {unix.SYS_IOCTL, setExtended, dir},
		"lsattr":       {unix.SYS_IOCTL, unix.FS_IOC_GETFLAGS, ""},
	} {
		asked.Store("")
		err := g.call(func() error {
			_, _, errno := unix.Syscall6(c.number, file.Fd(), c.argument, 0, 0, unix.AT_EMPTY_PATH, 0)
			return errno
		})
		if asked.Load() != c.want || errors.Is(err, unix.EACCES) != (c.want != "") {
			t.Errorf("%s: got %v, after a question about %q", name, err, asked.Load())
		}
	}
}

func TestGateGuardsSockets(t *testing.T) {
	g := openGate(t, func(*Gate, Destination) bool { return false })
	defer g.Close()
	for _, c := range []struct {
		network, address string
		isRefused        bool
	}{{"unix", filepath.Join(t.TempDir(), "s"), true}, {"unix", fmt.Sprint("@fencepost-gate-", os.Getpid()), false}, {"tcp", "127.0.0.1:0", false}} {
		err := g.call(func() error {
			l, err := net.Listen(c.network, c.address)
			if err == nil {
				l.Close()
			}
			return err
		})
		if (err != nil) != c.isRefused {
			t.Errorf("%s: got %v", c.address, err)
		}
	}
}

func TestGateDeniesCallsThatItCannotSee(t *testing.T) {
	g := openGate(t, nil)
	defer g.Close()
	for _, number := range []uintptr{unix.SYS_IO_URING_SETUP, unix.SYS_OPENAT2} {
		err := g.call(func() error {
			_, _, errno := unix.Syscall(number, 0, 0, 0)
			return errno
		})
		if !errors.Is(err, unix.ENOSYS) {
			t.Errorf("call %d: got %v", number, err)
		}
	}
}

// Root can read every process, so the path is at an address that has no memory.
func TestGateRefusesUnreadablePath(t *testing.T) {
	var why atomic.Value
	g := openGate(t, func(_ *Gate, to Destination) bool {
		why.Store(to.Unreadable)
		return false
	})
	defer g.Close()
	err := g.call(func() error {
		_, _, errno := unix.Syscall(unix.SYS_UNLINKAT, 0, 1, 0)
		return errno
	})
	if !errors.Is(err, unix.EACCES) || !strings.Contains(fmt.Sprint(why.Load()), "cannot be read") {
		t.Errorf("got %v, because %v", err, why.Load())
	}
}

func TestGateAdoptsOrphans(t *testing.T) {
	for name, start := range map[string]string{"in the background": "", "a daemon": "setsid "} {
		t.Run(name, func(t *testing.T) {
			g := openGate(t, func(*Gate, Destination) bool { return true })
			defer g.Close()
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			file := filepath.Join(t.TempDir(), "pid")
			script := start + `sh -c 'echo $$ >"$0"; exec sleep 600' "$0" & exit 7`
			group, err := Command{Args: []string{"sh", "-c", script, file}, Gate: g, Stdout: io.Discard, Stderr: io.Discard}.Start()
			if err != nil {
				t.Fatal(err)
			}
			defer group.Kill()
			<-group.Exited()
			var pid int
			hasStarted := poll(ctx, time.Millisecond, func() bool {
				content, _ := os.ReadFile(file)
				pid, _ = strconv.Atoi(strings.TrimSpace(string(content)))
				return pid != 0
			})
			if !hasStarted {
				t.Fatal("the server has not started")
			}
			server, _ := readMember(processID{pid: pid})
			server.signal(unix.SIGKILL)
			if code, _ := group.ExitCode(); code != 7 || server.parent != os.Getpid() {
				t.Errorf("exit code %d, and the parent %d", code, server.parent)
			}
			if !poll(ctx, time.Millisecond, func() bool { return unix.Kill(pid, 0) != nil }) {
				t.Error("the server stays a zombie")
			}
		})
	}
}

func TestGateLeavesOtherChildren(t *testing.T) {
	g := openGate(t, nil)
	defer g.Close()
	for _, leadsSession := range []bool{false, true} {
		cmd := exec.Command("true")
		cmd.SysProcAttr = &unix.SysProcAttr{Setsid: leadsSession}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		for unix.Waitid(unix.P_PID, cmd.Process.Pid, new(unix.Siginfo), unix.WEXITED|unix.WNOWAIT, nil) == unix.EINTR {
		}
		reapOrphans()
		if err := cmd.Wait(); err != nil {
			t.Errorf("with a session of its own: %v; got %v", leadsSession, err)
		}
	}
}

// A gate ends its thread, and a process dies with the thread that has started it.
func TestGateSparesOtherProcesses(t *testing.T) {
	var others []*Group
	for range 20 {
		other, err := Command{Args: []string{"sleep", "600"}, Stdout: io.Discard, Stderr: io.Discard}.Start()
		if err != nil {
			t.Fatal(err)
		}
		defer other.Kill()
		others = append(others, other)
		openGate(t, nil).Close()
	}
	for i, other := range others {
		if code, exited := other.ExitCode(); exited {
			t.Errorf("process %d has ended with exit code %d", i, code)
		}
	}
}
