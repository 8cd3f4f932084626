package text

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

func TestShellLine(t *testing.T) {
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip("needs a shell")
	}
	words := []string{"sh", "-c", `echo "it's" | cat; $HOME`, "", "a b", "plain-word_1./:@%+=,"}
	out, err := exec.Command("sh", "-c", `printf '%s\n' `+ShellLine(words...)).Output()
	if err != nil {
		t.Fatal(err)
	}
	if got := strings.Split(strings.TrimSuffix(string(out), "\n"), "\n"); !slices.Equal(got, words) {
		t.Errorf("the shell reads %s as %q", ShellLine(words...), got)
	}
}
