package fencepost_test

import (
	"go/parser"
	"go/token"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/kafkatest"
)

func TestRootHasAllNamesOfKafkatest(t *testing.T) {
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

func TestOptionsOfBothPackagesMix(t *testing.T) {
	cluster := fencepost.RunT(t, kafkatest.Topic("orders", 1))
	b := kafkatest.RunT(t, fencepost.Upstream(cluster.Addr()), fencepost.HTTP("127.0.0.1:0"), fencepost.Registry())
	for url, want := range map[string]string{"http://" + b.HTTPAddr() + "/topics": "orders", b.RegistryURL() + "/subjects": "[]"} {
		resp, err := http.Get(url)
		if err != nil {
			t.Fatal(err)
		}
		body, _ := io.ReadAll(resp.Body)
		resp.Body.Close()
		if !strings.Contains(string(body), want) {
			t.Errorf("%s: got %s, want %s", url, body, want)
		}
	}
}
