package structure

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestFilesHaveNoCycles checks that the files of a public package do not depend on each other in a circle, apart from the type Broker and its fields.
func TestFilesHaveNoCycles(t *testing.T) {
	t.Chdir(moduleRoot)
	for _, dir := range []string{".", "kafkatest", "internal/optional"} {
		t.Run(dir, func(t *testing.T) { checkNoCycles(t, dir) })
	}
}

func checkNoCycles(t *testing.T, dir string) {
	declared, used := map[string]string{}, map[string][]string{} // the file of each name, and the names in each file
	names, _ := filepath.Glob(dir + "/*.go")
	names = slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, "_test.go") })
	for _, name := range names {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		for id := range file.Scope.Objects {
			declared[id] = name
		}
		for _, id := range file.Unresolved {
			used[name] = append(used[name], id.Name)
		}
		ast.Inspect(file, func(n ast.Node) bool { // methods, by the name of their receiver
			switch n := n.(type) {
			case *ast.FuncDecl:
				if n.Recv != nil {
					declared[n.Recv.List[0].Names[0].Name+"."+n.Name.Name] = name
				}
			case *ast.SelectorExpr:
				if x, ok := n.X.(*ast.Ident); ok {
					used[name] = append(used[name], x.Name+"."+n.Sel.Name)
				}
			}
			return true
		})
	}
	delete(declared, "Broker")
	done := map[string]bool{}
	var visit func(path []string)
	visit = func(path []string) {
		file := path[len(path)-1]
		for _, id := range used[file] {
			switch next := declared[id]; {
			case next == "" || next == file || done[next]:
			case slices.Contains(path, next):
				t.Fatalf("a cycle: %s -> %s, because of %s", strings.Join(path, " -> "), next, id)
			default:
				visit(append(path, next))
			}
		}
		done[file] = true
	}
	for _, name := range names {
		visit([]string{name})
	}
}
