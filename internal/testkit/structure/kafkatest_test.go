package structure

import (
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestRootHasAllNamesOfKafkatest(t *testing.T) {
	t.Chdir(moduleRoot)
	root, light := exportedNames(t, "kafkatest.go"), exportedNames(t, "kafkatest/*.go")
	if len(light) == 0 || !slices.Equal(root, light) {
		t.Errorf("kafkatest.go has\n%s\nand the package kafkatest has\n%s", root, light)
	}
}

func exportedNames(t *testing.T, pattern string) (names []string) {
	paths, _ := filepath.Glob(pattern)
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		for name := range file.Scope.Objects {
			if token.IsExported(name) && !strings.HasSuffix(path, "_test.go") {
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	return names
}
