// Command surface checks that everything in a release still exists. Run it in the root of the repository:
//
//	go run ./internal/testkit/surface [KIND...]      checks the working tree
//	go run ./internal/testkit/surface record COMMIT  records a commit as released
//
// A surface is a set of lines, each with one fact that a user's program may rely on. The directory released has the lines
// of all releases, so the check needs no git history. A line that is gone fails the check, and a new line does not.
//
// The check compares names and types. Other tests guard the behavior.
package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// A kind is one surface. Its released lines are in the file NAME.txt.
type kind struct {
	name    string
	extract func(*tree) ([]string, error)
}

var kinds = []kind{
	{"go", goSurface},
	{"command", commandSurface},
	{"http", httpSurface},
	{"scenario", scenarioSurface},
	{"stored", storedSurface},
	{"report", reportSurface},
	{"metrics", metricsSurface},
	{"python", pythonSurface},
	{"node", nodeSurface},
	{"java", javaSurface},
}

func main() {
	if err := run(os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "surface:", err)
		os.Exit(1)
	}
}

func run(args []string, out io.Writer) error {
	dir, err := filepath.Abs("internal/testkit/surface/released")
	if err != nil {
		return err
	}
	r := release{dir}
	if _, err := r.commit(); err != nil {
		return fmt.Errorf("run this command in the root of the repository: %w", err)
	}
	if len(args) > 0 && args[0] == "record" {
		if len(args) != 2 {
			return errors.New("usage: surface record COMMIT")
		}
		return r.recordCommit(".", args[1], kinds)
	}
	selected, err := selectKinds(args)
	if err != nil {
		return err
	}
	t, err := newTree(".", r.scenarios())
	if err != nil {
		return err
	}
	defer t.close()
	return r.check(t, selected, out)
}

// selectKinds returns the kinds with these names, or all if there is no name.
func selectKinds(names []string) (selected []kind, err error) {
	if len(names) == 0 {
		return kinds, nil
	}
	var known []string
	for _, k := range kinds {
		known = append(known, k.name)
	}
	for _, name := range names {
		i := slices.Index(known, name)
		if i < 0 {
			return nil, fmt.Errorf("unknown kind %q: want record COMMIT, or some of %s", name, strings.Join(known, ", "))
		}
		selected = append(selected, kinds[i])
	}
	return selected, nil
}
