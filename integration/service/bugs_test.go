package main

import (
	"go/ast"
	"go/parser"
	gotoken "go/token"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestKnownBugs(t *testing.T) {
	var asked []string
	paths, _ := filepath.Glob("*.go")
	for _, path := range paths {
		file, err := parser.ParseFile(gotoken.NewFileSet(), path, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			for _, e := range comparedWithBug(node) {
				if literal, ok := e.(*ast.BasicLit); ok && literal.Value != `""` {
					name, _ := strconv.Unquote(literal.Value)
					asked = append(asked, name)
				}
			}
		}
	}
	slices.Sort(asked)
	if diff := cmp.Diff(slices.Compact(asked), knownBugs); diff != "" {
		t.Errorf("knownBugs differs (-source +list):\n%s", diff)
	}
	if checkBugs("no-inbox,swallows-errors") != nil || checkBugs("no-inbox,swallows-error") == nil {
		t.Error("want an error for a misspelled bug, and only for that")
	}
}

func comparedWithBug(node ast.Node) (all []ast.Expr) {
	is := func(e ast.Expr, name string) bool {
		id, ok := e.(*ast.Ident)
		return ok && id.Name == name
	}
	switch n := node.(type) {
	case *ast.BinaryExpr:
		if is(n.X, "bug") {
			return []ast.Expr{n.Y}
		}
	case *ast.CallExpr:
		if is(n.Fun, "hasBug") {
			return n.Args
		}
	case *ast.SwitchStmt:
		for _, clause := range n.Body.List {
			if is(n.Tag, "bug") {
				all = append(all, clause.(*ast.CaseClause).List...)
			}
		}
	}
	return all
}
