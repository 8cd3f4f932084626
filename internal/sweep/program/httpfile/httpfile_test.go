package httpfile

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
)

const web = "http://127.0.0.1:{port:web}"

// login is a named request of three lines.
const login = "# @name login\nPOST " + web + "/login\n###\n"

func mustParse(t *testing.T, content string) *File {
	t.Helper()
	f, err := Parse("a.http", []byte(content))
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func mustPrepare(t *testing.T, c *Caller, i int) *Call {
	t.Helper()
	call, err := c.Prepare(i)
	if err != nil {
		t.Fatal(err)
	}
	return call
}

func port81(string) int { return 81 }

// encoded returns the bytes of a request without the headers that every request has.
func encoded(t *testing.T, c *Caller, i int) string {
	t.Helper()
	return strings.NewReplacer("User-Agent: fencepost\r\n", "", "Connection: close\r\n", "").Replace(string(mustPrepare(t, c, i).bytes))
}

func TestRequests(t *testing.T) {
	for content, want := range map[string]Request{
		"POST " + web + "/orders?token=x HTTP/1.1": {4, "POST", "127.0.0.1:{port:web}", "POST /orders", true, false, ""},
		"localhost:8080": {4, "GET", "localhost:8080", "GET /", false, false, ""},
		"put https://ada:pw@[::1]/v1/a/o-7\nX-Idempotency-Key: 1":   {4, "PUT", "[::1]:443", "PUT /v1/a/{id}", true, true, ""},
		"DELETE /a/{{$guid}}\nHost: shop.localhost":                 {4, "DELETE", "shop.localhost:80", "DELETE /a/{id}", true, false, ""},
		"POST " + web + "/a/{{login.response.body.$.id}}/pay":       {4, "POST", "127.0.0.1:{port:web}", "POST /a/{id}/pay", true, false, ""},
		"POST {{login.response.headers.Location}}/pay":              {4, "POST", "", "POST /{id}/pay", true, false, ""},
		"GET " + web + "{{login.response.headers.Location}}":        {4, "GET", "127.0.0.1:{port:web}", "GET /{id}", false, false, ""},
		"@token = abc\n@b = " + web + "\nPOST {{b}}/hook/{{token}}": {6, "POST", "127.0.0.1:{port:web}", "POST /hook/{id}", true, false, ""},
	} {
		if got := mustParse(t, login+content).Requests[1]; got != want {
			t.Errorf("%s:\n got %#v\nwant %#v", content, got, want)
		}
	}
	if got := mustParse(t, login).Requests[0].String(); got != "POST /login (line 2)" {
		t.Errorf("String() = %q", got)
	}
}

func TestBytes(t *testing.T) {
	t.Setenv("SHOP_USER", "ada")
	const post, head = "POST localhost/\n", "POST / HTTP/1.1\r\nHost: localhost\r\n"
	const form, formHead = "Content-Type: application/x-www-form-urlencoded\n", "Content-Type: application/x-www-form-urlencoded\r\n"
	for _, c := range []struct{ name, content, want string }{
		{"query lines", "GET " + web + "\n  /a\n  ?b=c d\n  # no\n  &e=ü%20% HTTP/1.1", "GET /a?b=c%20d&e=%C3%BC%20%25 HTTP/1.1\r\nHost: 127.0.0.1:81\r\n\r\n"},
		{"variables", "@a = 1\n@a = {{ b }}\n" + post + "\n{{a}} {{%b}} {{$env.SHOP_USER}}\n\n@a = 3\n###\n@b = x&", head + "Content-Length: 11\r\n\r\nx& x%26 ada"},
		{"comments", post + "// A: b\nContent-Length: 9\n\n\n{\n# no\n}\n\n>> out.json\n# end", head + "Content-Length: 3\r\n\r\n{\n}"},
		{"basic", post + "Authorization: Basic ada pw", head + "Authorization: Basic YWRhOnB3\r\nContent-Length: 0\r\n\r\n"},
		{"encoded basic", post + "Authorization: Basic YWRhOnB3", head + "Authorization: Basic YWRhOnB3\r\nContent-Length: 0\r\n\r\n"},
		{"user in the URL", "POST http://ada:pw@localhost", head + "Authorization: Basic YWRhOnB3\r\nContent-Length: 0\r\n\r\n"},
		{"form", post + "Content-Type: application/x-www-form-urlencoded\n\na = 1 &\nb=2\n  &c=3", head + "Content-Type: application/x-www-form-urlencoded\r\nContent-Length: 11\r\n\r\na=1&b=2&c=3"},
		{"form with text", "@n = Zoë M\n" + post + form + "\na={{n}}&b=100% x%20y+z", head + formHead + "Content-Length: 33\r\n\r\na=Zo%C3%AB%20M&b=100%25%20x%20y+z"},
		{"form with escapes", post + form + "\na = 1%+2%=3 &\nb = x%&y%%41", head + formHead + "Content-Length: 24\r\n\r\na=1%2B2%3D3&b=x%26y%2541"},
		{"JSON as a form", post + form + "\n{\n\"a\": 1}", head + formHead + "Content-Length: 8\r\n\r\n{\"a\": 1}"},
		{"indented URL", "GET localhost/a?\n    b=1&\n    c=2/\n  D: e", "GET /a?b=1&c=2/ HTTP/1.1\r\nHost: localhost\r\nD: e\r\n\r\n"},
		{"pasted response", "HTTP/1.1 200 OK\nA: b\n\n{}\n###\n" + post, head + "Content-Length: 0\r\n\r\n"},
		{"multipart", post + "Content-Type: multipart/form-data; boundary=b\n\n--b\n\n< raw\n--b--\n", head + "Content-Type: multipart/form-data; boundary=b\r\nContent-Length: 22\r\n\r\n--b\r\n\r\n{{a}}\n\r\n--b--\r\n"},
		{"file with variables", "@a = 1\n" + post + "\n<@ .\\raw", head + "Content-Length: 2\r\n\r\n1\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			for name, content := range map[string]string{"a.http": c.content, "raw": "{{a}}\n"} {
				if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			f, err := Read(filepath.Join(dir, "a.http"), Settings{})
			if err != nil {
				t.Fatal(err)
			}
			if got := encoded(t, f.NewCaller(Options{Port: port81}), 0); got != c.want {
				t.Errorf("\n got %q\nwant %q", got, c.want)
			}
		})
	}
}

func TestEditors(t *testing.T) {
	const content = "@a = ö\n\n### Größe\n# @name order\nPOST localhost/{{a}} HTTP/1.1\nA: b\n\n{\n# für\n€}\n###\nGET localhost/{{order.response.body.*}}\n"
	const want = "POST /%C3%B6 HTTP/1.1\r\nHost: localhost\r\nA: b\r\nContent-Length: 6\r\n\r\n{\n€}"
	variants := fixture.AsSaved(content)
	variants["spaces at line ends"] = []byte(strings.ReplaceAll(content, "\n", " \t\n"))
	variants["no-break spaces"] = []byte(strings.ReplaceAll(content, " ", "\u00a0"))
	variants["comments in Windows-1252"] = []byte(strings.NewReplacer("Größe", "Gr\xf6\xdfe", "für", "f\xfcr").Replace(content))
	for name, variant := range variants {
		t.Run(name, func(t *testing.T) {
			f := mustParse(t, string(variant))
			if got := encoded(t, f.NewCaller(Options{}), 0); got != want || f.Requests[1].Line != 12 {
				t.Errorf("the next request is in line %d\n got %q\nwant %q", f.Requests[1].Line, got, want)
			}
		})
	}
}

// TestEditorsOfBody checks that a file with JSON is sent as UTF-8, and any other file as it is.
func TestEditorsOfBody(t *testing.T) {
	const order = `{"city": "Köln {{a}}"}`
	variants := fixture.AsSaved(order)
	for _, name := range []string{"UTF-8 with BOM", "PowerShell", "UTF-16 BE"} {
		dir, saved := t.TempDir(), string(variants[name])
		if err := os.WriteFile(filepath.Join(dir, "order.json"), variants[name], 0o600); err != nil {
			t.Fatal(err)
		}
		for contentType, want := range map[string]string{
			"application/json": order, "application/vnd.api+json; charset=UTF-8": order,
			"application/json; charset=utf-16": saved, "text/csv": saved,
		} {
			f, err := Parse(filepath.Join(dir, "a.http"), []byte("POST localhost\nContent-Type: "+contentType+"\n\n< order.json"))
			if err != nil {
				t.Fatal(err)
			}
			if _, got, _ := strings.Cut(encoded(t, f.NewCaller(Options{}), 0), "\r\n\r\n"); got != want {
				t.Errorf("%s as %s: got %q, want %q", name, contentType, got, want)
			}
		}
	}
}

func TestErrors(t *testing.T) {
	const post = "POST localhost/\n"
	var deep, wide string
	for i := range maxDepth + 1 {
		deep += fmt.Sprintf("@v%d = {{v%d}}\n", i, i+1)
	}
	for i := range 9 {
		wide += fmt.Sprintf("@v%d = %s\n", i, strings.Repeat(fmt.Sprintf("{{v%d}}", i+1), 10))
	}
	for _, c := range []struct{ content, want string }{
		{"# nothing", ":1: the file has no request"},
		{"\n\xff", ":2: the text is not UTF-8"},
		{"PSOT localhost", ":1: unknown method (did you mean POST?)"},
		{"POST", ":1: want a URL"},
		{"POST /orders", ":1: want a URL"},
		{`{"password": "hunter2"}`, ":1: want a URL"},
		{"POST localhost:99999", ":1: invalid port"},
		{"POST localhost:{{port:web}}", ":1: a port has single braces"},
		{"POST localhost/{{a", ":1: missing }}"},
		{"@b = https://ada:hunter2@staging.example\nPOST {{b}}/a", ":2: the host staging.example is not loopback, and a sweep sends each request many times: write " + web},
		{"POST http://localhost@staging.example", ":1: the host staging.example is not"},
		{"POST http://localhost.example", ":1: the host localhost.example is not"},
		{"POST http://192.0.2.1", ":1: the host 192.0.2.1 is not"},
		{"POST http://0.0.0.0", ":1: the host 0.0.0.0 is not"},
		{"POST /a\nHost: staging.example", ":1: the host staging.example is not"},
		{"POST http://{{$guid}}.example", "is not loopback"},
		{"ws://localhost", ":1: ws:// is not supported"},
		{"GRPC localhost", ":1: GRPC is not supported"},
		{post + "X-Request-Type: GraphQL", ":2: the GraphQL form"},
		{post + "Authorization: Digest ada hunter2", ":2: Digest authentication"},
		{post + `{"password": "hunter2"}`, ":2: want a header"},
		{post + "\n{}\n\nPOST " + web, ":5: missing ###"},
		{post + "\n> {% client.exit() %}", ":3: this script is not supported"},
		{post + "\n> handler.js", ":3: this script is not supported"},
		{"< {%\n%}\n" + post, ":1: this script is not supported"},
		{"# @prompt otp\n" + post, ":1: @prompt"},
		{"@host = a\n" + post + "\n{{hots}}", ":4: unknown variable {{hots}} (did you mean host?)"},
		{post + "A: {{$random.name.firstName}}", ":2: {{$random.name.firstName}}: unknown function"},
		{post + "A: {{$random.alphabetic(99999)}}", "want a length from 1 to 10000"},
		{"< before.js\n" + post, ":1: this script is not supported"},
		{post + "\n> {%\nclient.log(1)", ":3: missing %}"},
		{post + "\n> {%" + strings.Repeat(";", maxScript+1) + "%}", ":3: the script has more than 64 KiB"},
		{"import other.http\n###\n" + post, ":1: import is not supported"},
		{"@host = staging.example\n@b = https://{{host}}/v1\nPOST {{b}}/a", ", or set {{host}} with --requests-var"},
		{post + "A: {{$randomInt 5 5}}", "want a minimum"},
		{post + "A: {{$datetime}}", "want iso8601"},
		{post + "A: {{$processEnv FENCEPOST_NOT_SET}}", ":2: the environment variable FENCEPOST_NOT_SET is not set"},
		{post + "A: {{login.response.body.*}}\n###\n" + login, `no earlier request has the comment "# @name login"`},
		{login + post + "A: {{login.response.body.$..id}}", "want a path of fields"},
		{post + "\n< missing.json", ":3: open missing.json"},
		{post + "\n< .", ":3: . is not a regular file"},
		{"@a = {{a}}\n" + post + "A: {{a}}", ":1: the variable {{a}} refers to itself"},
		{deep + post + "A: {{v0}}", "nested more than 32 deep"},
		{wide + "@v9 =\n" + post + "A: {{v0}}", "more than 64 MiB"},
		{strings.Repeat(post+"###\n", maxRequests+1), ":20001: the file has more than 10000 requests"},
	} {
		_, err := Parse("a.http", []byte(c.content))
		if got := fmt.Sprint(err); !strings.HasPrefix(got, "a.http:") || !strings.Contains(got, c.want) || strings.Contains(got, "hunter2") {
			t.Errorf("%.80q: got %v, want %q", c.content, err, c.want)
		}
	}
}

func TestRandomValues(t *testing.T) {
	const request = "POST localhost/\n\n{{id}} {{id}} {{$uuid}} {{$randomInt 7 8}}\n###\n"
	f := mustParse(t, "@id = {{$guid}}\n"+request+request)
	values := func(seed uint64, i int) []string {
		_, body, _ := strings.Cut(encoded(t, f.NewCaller(Options{Seed: seed}), i), "\r\n\r\n")
		return strings.Fields(body)
	}
	v := values(1, 1)
	if v[0] != v[1] || v[0] == v[2] || len(v[0]) != 36 || v[3] != "7" {
		t.Errorf("got %q", v)
	}
	if !slices.Equal(v, values(1, 1)) || v[0] == values(1, 0)[0] || v[0] == values(2, 1)[0] {
		t.Error("the values must depend on the seed and the request, and on nothing else")
	}
}

func TestRandomTexts(t *testing.T) {
	f := mustParse(t, "POST localhost\n\n{{$random.alphabetic(9)}} {{$random.alphanumeric(2)}} {{$random.hexadecimal(30)}} {{$random.email}} {{$random.float(1.5, 2)}}")
	got := encoded(t, f.NewCaller(Options{}), 0)
	if !regexp.MustCompile(`\n[A-Za-z]{9} \w{2} [0-9a-f]{30} [a-z]+@example\.com 1\.[5-9]\d*$`).MatchString(got) {
		t.Errorf("got %q", got)
	}
}

func TestAllProblemsAtOnce(t *testing.T) {
	_, err := Parse("a.http", []byte(`# @name login
PSOT localhost
###
POST {{base}}/a
A: {{login.response.body.$.a}} {{$nothing 1}} {{b}}

> {%
client.global.set("id", Math.random())
%}
###
POST https://staging.example/{{login.response.body.$.a}}
A: {{id}} {{b}}`))
	want := []string{":2: unknown method", ":4: unknown variable {{base}}", ":5: {{$nothing 1}}: unknown function", ":5: unknown variable {{b}}", ":8: this script", ":11: the host"}
	got := strings.Split(fmt.Sprint(err), "\n")
	if !slices.EqualFunc(got, want, func(g, w string) bool { return strings.HasPrefix(g, "a.http"+w) }) || !strings.HasSuffix(got[3], "(also in line 12)") {
		t.Errorf("got:\n%v", err)
	}
	var many string
	for i := range 2 * maxProblems {
		many += fmt.Sprintf("GET localhost/{{v%d}}\n###\n", i)
	}
	_, err = Parse("a.http", []byte(many))
	if got := strings.Split(fmt.Sprint(err), "\n"); len(got) != maxShown+1 || got[maxShown] != "a.http: the file has more problems" {
		t.Errorf("got:\n%v", err)
	}
}

func TestFileSecrets(t *testing.T) {
	t.Setenv("SHOP_KEY", "s-env")
	got := mustParse(t, login+`@unusedToken = s-unused
POST http://ada:s-url@localhost/?api_key=s-query&page=2
Authorization: Bearer {{login.response.body.$.token}}
X-Api-Key: s-header
Idempotency-Key: public
Cookie: id=s-cookie; lang=en

{"key": "public", "password": "s-json", "note": "{{$processEnv SHOP_KEY}}", "token": "{{$guid}}"}`).Secrets()
	slices.Sort(got)
	if want := []string{"s-cookie", "s-env", "s-header", "s-json", "s-query", "s-unused", "s-url"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func FuzzParse(f *testing.F) {
	f.Add("@a = {{$guid}}\n"+login+"PUT {{login.response.headers.Location}}\n ?a={{%a}}\nA: {{login.response.body.$.a[0]}}\n\n{{$datetime 'YY' 1 d}}", `{"a": [1]}`)
	f.Add(login+"POST /{{login.response.body.*}}\nHost: [::1]:80\nContent-Type: application/json\n\n\"{{$randomInt 1 2}}\"", "/a")
	f.Add("POST localhost\n\n> {% const a = response.body; client.test('t', () => { client.global.set('b', a?.c[0]) }) %}\n###\nPUT localhost/{{b}}", `{"c": [1]}`)
	f.Fuzz(func(t *testing.T, content, value string) {
		if strings.Contains(content, "<") {
			t.Skip("it could name any file of this machine")
		}
		file, err := Parse("a.http", []byte(content))
		if err != nil {
			if !strings.HasPrefix(err.Error(), "a.http:") {
				t.Fatalf("no line in %q", err)
			}
			return
		}
		c := file.NewCaller(Options{Port: port81})
		for i := range file.Requests {
			call, err := c.Prepare(i)
			if err != nil {
				continue
			}
			head, _, _ := strings.Cut(string(call.bytes), "\r\n\r\n")
			const addedLines = 6
			if call.target.loopbackIPs() == nil || strings.Count(head, "\n") > len(file.templates[i].headers)+addedLines {
				t.Fatalf("%q goes to %q", head, call.target.host)
			}
			c.responses[i] = &storedResponse{target: call.target, header: map[string][]string{"Location": {value}}, body: []byte(value)}
		}
	})
}

func TestNoAutoEncoding(t *testing.T) {
	const request = "# @no-auto-encoding\nPOST " + web + "/a\n###\n"
	if got := mustParse(t, login+request+request).Warnings; len(got) != 1 || !strings.HasPrefix(got[0], "a.http:5: @no-auto-encoding has no effect") {
		t.Errorf("warnings %q", got)
	}
	if got := mustParse(t, login).Warnings; got != nil {
		t.Errorf("without the comment, warnings %q", got)
	}
}
