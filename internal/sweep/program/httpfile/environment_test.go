package httpfile

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const public, private = "http-client.env.json", "http-client.private.env.json"

// readAmong writes some files into a new directory, and reads the one named *.http.
func readAmong(t *testing.T, files map[string]string, s Settings) (*File, error) {
	t.Helper()
	dir, requests := t.TempDir(), ""
	for name, content := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if filepath.Ext(name) == ".http" {
			requests = path
		}
	}
	return Read(requests, s)
}

func TestEnvironments(t *testing.T) {
	type files = map[string]string
	const post, two = "POST localhost\n\n", `{"$shared": {"a": "shared", "b": "shared"}, "dev": {"a": "dev"}, "test": {"a": "test"}}`
	for _, c := range []struct {
		name     string
		files    files
		settings Settings
		want     string // the body, or a part of the error
	}{
		{"the only one", files{"a.http": post + "{{a}} {{n}} {{u.roles[1]}}", public: `{"dev": {"a": "{{ok}}", "ok": true, "n": 12345678901234567890, "u": {"roles": [1, 2]}}}`}, Settings{}, "true 12345678901234567890 2"},
		{"a chosen one", files{"a.http": post + "{{a}} {{b}}", public: two}, Settings{Environment: "test"}, "test shared"},
		{"the private file", files{"a.http": post + "{{a}}", public: two, private: "\ufeff" + `{"dev": {"a": "private"}}`}, Settings{Environment: "dev"}, "private"},
		{"the file comes first", files{"a.http": "@a = own\n" + post + "{{a}}", public: two}, Settings{Environment: "dev"}, "own"},
		{"the file takes its value", files{"a.http": "@a = {{a}}-1\n" + post + "{{a}}", public: two}, Settings{Environment: "dev"}, "dev-1"},
		{"both refer to themselves", files{"a.http": "@a = {{a}}\n" + post + "{{a}}", public: `{"dev": {"a": "{{a}}"}}`}, Settings{}, ":1: the variable {{a}} refers to itself"},
		{"a given variable", files{"a.http": "@a = own\n" + post + "{{a}}", public: two}, Settings{Variables: map[string]string{"a": "{port:web}"}}, "81"},
		{"above the file", files{"api/orders/a.http": post + "{{a}}", "api/" + public: two, public: "{}", ".git": ""}, Settings{Environment: "dev"}, "dev"},
		{"outside the repository", files{"api/a.http": post + "{{a}}", public: two, "api/.git": ""}, Settings{}, ":3: unknown variable {{a}}"},
		{"none is needed", files{"a.http": post + "plain", public: "{"}, Settings{}, "plain"},
		{"none is chosen", files{"a.http": post + "{{a}}\n{{b}}", public: two}, Settings{}, ":3: a variable needs the environment: choose the environment with --requests-env: dev or test (also in line 4)"},
		{"an unknown one", files{"a.http": post + "plain", public: two}, Settings{Environment: "prod"}, `unknown environment "prod" in --requests-env: want dev or test`},
		{"invalid JSON", files{"a.http": post + "{{a}}", private: "{\"dev\": {\n\"a\": hunter2}}"}, Settings{}, private + ": line 2: want JSON"},
		{"a variable without use", files{"a.http": "@host = a\n" + post + "{{host}}"}, Settings{Variables: map[string]string{"hots": "b"}}, "no request uses the variable {{hots}} (did you mean host?)"},
	} {
		t.Run(c.name, func(t *testing.T) {
			f, err := readAmong(t, c.files, c.settings)
			if err != nil {
				if len(c.want) < 20 || !strings.Contains(err.Error(), c.want) {
					t.Errorf("got %v, want %q", err, c.want)
				}
			} else if _, got, _ := strings.Cut(encoded(t, f.NewCaller(Options{Port: port81}), 0), "\r\n\r\n"); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestRandomValueOfEnvironment(t *testing.T) {
	f, err := readAmong(t, map[string]string{"a.http": "POST localhost\n\n{{a}}\n{{a}}\n{{b}}", public: `{"dev": {"a": "{{$uuid}}", "b": "{{$uuid}}"}}`}, Settings{})
	if err != nil {
		t.Fatal(err)
	}
	_, body, _ := strings.Cut(encoded(t, f.NewCaller(Options{}), 0), "\r\n\r\n")
	if v := strings.Fields(body); v[0] != v[1] || v[0] == v[2] {
		t.Errorf("got %q", v)
	}
}

func TestPrivateValues(t *testing.T) {
	files := map[string]string{
		"a.http": "POST {{base}}/v1/{{tenant}}/orders",
		public:   `{"dev": {"item": "lamp", "apiKey": "s-public"}}`,
		private:  `{"dev": {"base": "http://localhost/hunter", "tenant": "s-tenant", "unused": "s x y", "n": 1}}`,
	}
	f, err := readAmong(t, files, Settings{})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := slices.Sorted(slices.Values(f.Secrets())), []string{"http://localhost/hunter", "s x y", "s%20x%20y", "s-public", "s-tenant"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := f.Requests[0].Route; got != "POST /{id}/v1/{id}/orders" {
		t.Errorf("the route is %s", got)
	}
	files["a.http"], files[private] = "POST {{base}}/a\n\n< {{file}}", `{"dev": {"base": "https://Hunter.example/api", "file": "hunter.json"}}`
	_, err = readAmong(t, files, Settings{})
	if got := fmt.Sprint(err); !strings.Contains(got, ":1: the host *** is not loopback") || !strings.Contains(got, ":3: open ") || strings.Contains(strings.ToLower(got), "hunter") {
		t.Errorf("got %v", err)
	}
}
