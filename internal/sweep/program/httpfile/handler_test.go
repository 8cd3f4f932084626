package httpfile

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
)

// withHandler returns a file whose second request sends {{x}}. The script begins in line 3.
func withHandler(script string) string {
	return "@x = unset\nPOST " + web + "/a\n> {% " + script + " %}\n\n<> earlier.200.json\n###\nPOST " + web + "/b\n\n{{x}}"
}

func TestHandlers(t *testing.T) {
	const body = `{"id": 7, "a-b": {"items": [{"name": "lamp"}]}}`
	for script, want := range map[string]string{
		`client.global.set("x", response.body.id);`:                                             "7",
		"client.global.set(\n'x',\nresponse.body['a-b']\n?.items[0]\n.name\n)":                  "lamp",
		`client.global.set("x", response.body)`:                                                 body,
		`client.global.set("x", response.headers.valueOf("location"))`:                          "/a/7",
		`client.global.set("x", jsonPath(response.body, "$.id"))`:                               "7",
		"const all = response.body\nlet id = all.id\nclient.global.set('x', id)":                "7",
		`client.test("a; }", function () { client.global.set("x", response.body.id); });`:       "7",
		"client.test('a', () => {\nclient.log(1)\nclient.global.set('x', response.body.id)\n})": "7",

		"// client.global.set('x', response.body.id)\n/* ( */ client.log(`a\n${1}`)":                        "unset",
		"var n = response.body.items.length;\nclient.test('a', function() { if (n) { client.assert(n) } })": "unset",
	} {

		c := callerFor(t, withHandler(script), func(w http.ResponseWriter, r *http.Request) {
			sent, _ := io.ReadAll(r.Body)
			w.Header().Set("Location", "/a/7")
			fmt.Fprintf(w, "%s", body)
			if r.URL.Path == "/a" && len(sent) > 0 {
				t.Errorf("%s: the handler was sent as %q", script, sent)
			}
		})
		mustPrepare(t, c, 0).Send(t.Context())
		if _, got, _ := strings.Cut(encoded(t, c, 1), "\r\n\r\n"); got != want {
			t.Errorf("%s: got %q, want %q", script, got, want)
		}
	}
}

func TestRejectedScripts(t *testing.T) {
	for script, line := range map[string]int{
		`client.global.set("x", response.body.id + 1)`:                                      3,
		"client.global.set('x', response.body.id\n+ 1)":                                     3,
		`client.global.set("x", response.body.items.length)`:                                3,
		`client.global.set("x", response.body.items[i])`:                                    3,
		`client.global.set("x", response.bodyText)`:                                         3,
		`client.global.set(name, response.body.id)`:                                         3,
		`client.log(client.global.set("x", response.body.id))`:                              3,
		"const a = response.body.id\n  + 1\nclient.global.set('x', a)":                      5,
		"client.log(1)\nif (response.body.ok)\n  client.global.set('x', response.body.id)":  4,
		"client.test('a', () => {\nif (a) { client.global.set('x', response.body.id) }\n})": 4,
		"client.test('a', () => {\n\nclient.global.clear('x') })":                           5,
		"import {a} from './a'":                                                             3,
		"client.log((1)\nclient.global.set('x', response.body.id)":                          3,
	} {
		_, err := Parse("a.http", []byte(withHandler(script)))
		if want := fmt.Sprintf("a.http:%d: %s", line, scriptProblem); fmt.Sprint(err) != want {
			t.Errorf("%s: got %v, want line %d", script, err, line)
		}
	}
}

// TestValueOfHandler has a variable that two requests set.
func TestValueOfHandler(t *testing.T) {
	const set, use = "POST " + web + "/%s\n\n> {%% client.global.set('t', response.body.t) %%}\n###\n", "POST " + web + "\nAuthorization: Bearer {{t}}\n###\n"
	c := callerFor(t, fmt.Sprintf(set+use+set+use, "first1", "second2"), func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"t": %q}`, r.URL.Path[1:])
	})
	if got := mustPrepare(t, c, 0).Send(t.Context()); !got.LogsIn || !strings.Contains(encoded(t, c, 1), "Bearer first1") {
		t.Errorf("got %+v, and then %q", got, encoded(t, c, 1))
	}
	if _, err := c.Prepare(3); !errors.Is(err, ErrMissing) {
		t.Errorf("before the second response: %v", err)
	}
	mustPrepare(t, c, 2).Send(t.Context())
	if got := c.Secrets(); !slices.Equal(got, []string{"first1", "second2"}) {
		t.Errorf("Secrets() = %q", got)
	}
}
