package confine

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/process"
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

// Check returns why a command cannot be confined, or nil. If a script hides a container, the refusal of the engine's socket says so.
func Check(command []string) error {
	names := slices.Clone(command[:min(1, len(command))])
	if i := slices.Index(command, "-c"); i > 0 && strings.HasSuffix(command[i-1], "sh") {
		for _, m := range program().FindAllStringSubmatch(strings.Join(command[i+1:], " "), -1) {
			names = append(names, m[1])
		}
	}
	for _, name := range names {
		if containerEngine().MatchString(filepath.Base(name)) {
			return errors.New("a container is no child of the command")
		}
		if needsSetuid(name) {
			return fmt.Errorf("%s needs setuid, which a confined program lacks", text.Printable(name))
		}
	}
	return process.ProbeGate()
}

func needsSetuid(name string) bool {
	file, _ := exec.LookPath(name)
	if target, _ := os.Readlink(file); filepath.Base(target) == "snap" {
		return true
	}
	info, err := os.Stat(file)
	return err == nil && info.Mode()&os.ModeSetuid != 0
}
