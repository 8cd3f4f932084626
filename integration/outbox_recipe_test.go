//go:build unix

package integration

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestOutboxRecipe runs the command line of docs/recipes.md with a correct relay that exits if a send fails.
func TestOutboxRecipe(t *testing.T) {
	t.Parallel()
	recipe := regexp.MustCompile(`sh -c '([^']*\./relay[^']*)'`).FindStringSubmatch(readFile(t, "../docs/recipes.md"))
	if recipe == nil {
		t.Fatal("the page has no command line with a relay")
	}
	dir, program := t.TempDir(), service(t, "", "")[1]
	for name, design := range map[string]string{"billing": "ledger", "relay": "outbox"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\nexec "+program+" "+design+" $FENCEPOST_DIR\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	code, p := runCommand(t, "sweep", "--input", "orders="+ordersFile(t), "--setup", "ln -s ledger {dir}/outbox", "--expect", "invoices=at-least-once",
		"--only", "produce/*/fatal/first", "--only", "produce/after/kill/first", "--", "sh", "-c", "cd "+dir+"; "+recipe[1])
	if code != 0 || !strings.Contains(p.out.String(), "0 of 2 cells break") {
		t.Errorf("exit code %d", code)
	}
}
