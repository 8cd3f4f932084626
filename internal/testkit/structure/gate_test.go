package structure

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestOnlyGateDecides checks that one file says what fails a sweep. It goes by the names of the fields, so the sweep must use them for nothing else.
func TestOnlyGateDecides(t *testing.T) {
	t.Chdir(moduleRoot)
	const gate = "internal/sweep/report/result/gate.go"
	if got := assignedFields(t, gate); len(got) == 0 {
		t.Errorf("%s assigns none of the fields", gate)
	}
	for _, dir := range []string{"internal/sweep", "cmd/fencepost"} {
		err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
			isSource := strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go")
			if isSource && filepath.ToSlash(path) != gate {
				for _, field := range assignedFields(t, path) {
					t.Errorf("%s, which only the gate may do", field)
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

// assignedFields describes each assignment to Breaks, IsOpen, Forbidden or Known in a file, also in a literal or through a pointer.
func assignedFields(t *testing.T, path string) (all []string) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, path, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	add := func(target ast.Expr) {
		if field, ok := target.(*ast.SelectorExpr); ok {
			target = field.Sel
		}
		if name, ok := target.(*ast.Ident); ok && slices.Contains([]string{"Breaks", "IsOpen", "Forbidden", "Known"}, name.Name) {
			all = append(all, files.Position(name.Pos()).String()+" assigns "+name.Name)
		}
	}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.AssignStmt:
			for _, target := range n.Lhs {
				add(target)
			}
		case *ast.KeyValueExpr:
			add(n.Key)
		case *ast.UnaryExpr:
			if n.Op == token.AND {
				add(n.X)
			}
		}
		return true
	})
	return all
}
