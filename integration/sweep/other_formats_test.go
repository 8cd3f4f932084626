//go:build unix

package sweep_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
)

// TestOtherFormats gives the sweep the files that a team already has, in place of a .http file and of a scenario file.
func TestOtherFormats(t *testing.T) {
	t.Parallel()
	const postman = `{"info": {"name": "shop", "schema": "https://schema.getpostman.com/json/collection/v2.1.0/collection.json"}, "item": []}`
	for name, c := range map[string]struct{ content, format, advice string }{
		"Postman":              {postman, "a Postman collection", "--requests"},
		"Postman from Windows": {"\ufeff{\r\n\t\"info\": {\r\n\t\t\"_postman_id\": \"1\"\r\n\t}\r\n}", "a Postman collection", "--requests"},
		"OpenAPI in YAML":      {"# Our API\nopenapi: 3.1.0\ninfo:\n  title: shop\npaths:\n  /orders: {}\n", "an OpenAPI file", "--requests"},
		"Swagger in JSON":      {`{"info": {"title": "shop"}, "swagger": "2.0", "paths": {}}`, "an OpenAPI file", "--requests"},
		"compose":              {"---\nservices:\n  api:\n    build: .\n  kafka:\n    image: apache/kafka\n", "a compose file", "--process"},
		"a mistake in YAML":    {"services: [api]\ntopic: orders\n", "", ""},
		"a mistake in a request whose body is OpenAPI": {"POST {{unknown}}/specs\nContent-Type: text/yaml\n\nopenapi: 3.1.0\n", "", ""},
	} {
		for flag, wanted := range map[string]string{"--requests": "a .http file", "--scenario": "a scenario file"} {
			t.Run(name+"/"+flag, func(t *testing.T) {
				file := filepath.Join(t.TempDir(), "shop")
				if err := os.WriteFile(file, []byte(c.content), 0o600); err != nil {
					t.Fatal(err)
				}
				p := commandtest.Start(t, nil, "", commandtest.Path(t), "sweep", flag, file, "--", "false")
				code, got := p.Wait(t), p.Stderr.String()
				namesFormat := strings.Contains(got, "this is "+c.format) && strings.Contains(got, ", and not "+wanted)
				if code != 2 || namesFormat != (c.format != "") || !strings.Contains(got, c.advice) {
					t.Errorf("exit code %d, want 2, the format %q and %q:\n%s", code, c.format, c.advice, got)
				}
			})
		}
	}
}
