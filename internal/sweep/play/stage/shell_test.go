//go:build unix

package stage

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// TestExpandInShell lets real shells print a value at each place of a line. V stands for the value.
func TestExpandInShell(t *testing.T) {
	lines := map[string]string{
		`printf '%s|' {v} '<{v}>' "it's \"{v}" \'{v}`:                  `V|<V>|it's "V|'V|`,
		`x={v}; printf '%s|' "$x" --url={v}`:                           `V|--url=V|`,
		`printf '%s|' "$(printf '%s|' {v} "{v}" '{v}')" {v} "\$({v})"`: `V|V|V||V|$(V)|`,
		`(printf '%s|' "($(printf %s "$(printf %s {v})") {v})")`:       `(V V)|`,
		"# it's a comment\nprintf '%s|' {v} '{v}' a#'{v}'":             `V|V|a#V|`,
		`sh -ec 'printf "%s|" {v} "{v}"'; printf '%s|' '{v}'`:          `V|V|V|`,
		`env -i /bin/sh -c "printf '%s|' {v} '{v}' \"{v}\""`:           `V|V|V|`,
		`sh -c 'printf "%s|" "$0"' '{v}'`:                              `V|`,
		"sh <<'EOF'\nprintf '%s|' {v} \"{v}\"\nEOF":                    `V|V|`,
	}
	calls := [][]string{
		{"sh", "-c"}, {"/bin/sh", "-e", "-c", "--"}, {"bash", "-ec"}, {"bash", "--norc", "-eo", "pipefail", "-c"}, {"env", "-i", "PATH=" + os.Getenv("PATH"), "sh", "-c"},
	}
	values := []string{"plain", "my files", "postgres://a:p$w`x`@h/db?a=1&b=2;c", `it's "so" \ $(exit 1) * }`, "two\nlines"}
	for _, call := range calls {
		if _, err := exec.LookPath(call[0]); err != nil {
			t.Log(err)
			continue
		}
		for line, want := range lines {
			for _, v := range values {
				args, env := expandCommand(append(slices.Clone(call), line), func(name string) (string, bool) { return v, name == "v" })
				if got, err := output(args, env); got != strings.ReplaceAll(want, "V", v) {
					t.Errorf("%q prints %q, want %q with %q: %v", args, got, want, v, err)
				}
			}
		}
	}
}

// TestExpandIsNoCode has places at which quotes would not hold a value.
func TestExpandIsNoCode(t *testing.T) {
	const v = "a&b `exit 1`\nexit 2"
	for _, line := range []string{"# {v}\nprintf %s {v}", "printf %s \"`printf %s {v}`\"", `printf %s "$(case a in a) printf %s {v};; esac)"`} {
		args, env := expandCommand([]string{"sh", "-c", line}, func(string) (string, bool) { return v, true })
		if got, err := output(args, env); got != v {
			t.Errorf("%q prints %q: %v", args, got, err)
		}
	}
}

func output(args, env []string) (string, error) {
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Env = append(cmd.Environ(), env...)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func TestExpandOutsideShell(t *testing.T) {
	for _, command := range [][]string{{"python", "-c", "{v}"}, {"push", "-c", "{v}"}, {"sh", "script", "{v}"}, {"sh", "-c", "exit", "{v}"}} {
		args, env := expandCommand(command, func(string) (string, bool) { return "a & b", true })
		if args[len(args)-1] != "a & b" || env != nil {
			t.Errorf("%q has become %q with %q", command, args, env)
		}
	}
}
