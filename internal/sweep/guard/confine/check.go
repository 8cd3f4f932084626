package confine

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/text"
)

// maxAddresses is the limit of --may-connect.
const maxAddresses = 100

var validHost = text.Regexp(`^[\w.:-]{1,253}$`)

// CheckAddresses returns an error for an invalid value of --may-connect. It does not show the value, which may be a URL with a password.
func CheckAddresses(all []string) error {
	if len(all) > maxAddresses {
		return fmt.Errorf("too many of --may-connect: want at most %d", maxAddresses)
	}
	for i, address := range all {
		if strings.IndexAny(address, "/@") == 0 {
			continue // a unix socket
		}
		host, port, _ := net.SplitHostPort(address)
		if _, err := strconv.ParseUint(port, 10, 16); err != nil || port[0] == '0' || !validHost().MatchString(host) {
			return fmt.Errorf("invalid --may-connect, value %d: want HOST:PORT such as localhost:8081, or the absolute path of a unix socket", i+1)
		}
	}
	return nil
}

var (
	// containerEngine matches the name of its command, or of its socket.
	containerEngine = text.Regexp(`^(?:docker|podman|nerdctl|containerd)(?:-compose|\.sock)?$`)
	// program matches the first word of each command in the line of a shell.
	program = text.Regexp(`(?:^|[;&|(\n])\s*(?:(?:exec|env|\w+=\S*)\s+)*([^\s;&|()]+)`)
)

// Variable is false on a machine whose user has chosen to do without confinement.
const Variable = "FENCEPOST_CONFINE"

// IsOnHere reports whether programs are confined on this machine, unless a flag says otherwise.
func IsOnHere() (bool, error) {
	isOn, err := strconv.ParseBool(cmp.Or(os.Getenv(Variable), "true"))
	if err != nil {
		return true, fmt.Errorf("invalid %s=%q: want true or false", Variable, os.Getenv(Variable))
	}
	return isOn, nil
}

// Impossible returns the error for a program that cannot be confined.
func Impossible(why error) error {
	return fmt.Errorf("cannot keep the program from your real servers and files, because %w. To run it without confinement, add --confine=false", why)
}

// Check returns an error if the commands of a program cannot be confined on this machine.
func Check(commands ...[]string) error {
	if err := process.ProbeGate(); err != nil {
		return fmt.Errorf("%w, or set %s=false once for this machine", Impossible(err), Variable)
	}
	for _, command := range commands {
		if err := CheckCommand(command); err != nil {
			return Impossible(err)
		}
	}
	return nil
}

// CheckCommand returns why no machine can confine a command, or nil.
// A line such as "docker compose up -d db && ./billing" can be confined. The refusal of the engine's socket then says what to do.
func CheckCommand(command []string) error {
	names := programsIn(command)
	if len(names) > 0 && lists.Every(names, isContainerEngine) {
		return errors.New("a container is no child of the command")
	}
	if len(names) > 0 && lists.Every(names, isSnap) {
		return fmt.Errorf("%s is a snap", text.Printable(names[0]))
	}
	if i := slices.IndexFunc(names, needsSetuid); i >= 0 {
		return fmt.Errorf("%s needs setuid, which a confined program lacks", text.Printable(names[i]))
	}
	return nil
}

// programsIn returns the program of a command, or those in the line of its shell.
func programsIn(command []string) (names []string) {
	i := slices.Index(command, "-c")
	if i < 1 || !strings.HasSuffix(command[i-1], "sh") {
		return command[:min(1, len(command))]
	}
	if isContainerEngine(command[0]) || needsSetuid(command[0]) {
		return command[:1] // the shell is its child, as in: docker run billing sh -c ./start
	}
	line := strings.NewReplacer(">&", ">", "\\\n", " ").Replace(strings.Join(command[i+1:], " ")) // neither begins a command
	for _, m := range program().FindAllStringSubmatch(line, -1) {
		if !slices.Contains([]string{"cd", "export", "pwd", "set"}, m[1]) { // the shell does these itself
			names = append(names, m[1])
		}
	}
	return names
}

func isContainerEngine(name string) bool { return containerEngine().MatchString(filepath.Base(name)) }

func isSnap(name string) bool {
	file, _ := exec.LookPath(name)
	target, _ := os.Readlink(file)
	return filepath.Base(target) == "snap"
}

func needsSetuid(name string) bool {
	file, _ := exec.LookPath(name)
	info, err := os.Stat(file)
	return isSnap(name) || err == nil && info.Mode()&os.ModeSetuid != 0
}
