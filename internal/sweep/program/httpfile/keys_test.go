package httpfile

import (
	"fmt"
	"strings"
	"testing"
)

func TestKeys(t *testing.T) {
	const post = login + "POST localhost/a"
	for _, c := range []struct{ name, key, request, like string }{
		{"JSON", "idempotency_key", "\n\n" + `{"request_id": 7, "idempotency_key": "{{$guid}}", "n": {{$randomInt}}}`, "idempotency_key"},
		{"nested", "variables.input.clientMutationId", "\n\n" + `{"variables": {"input": {"clientMutationId": "{{login.response.body.$.id}}"}}}`, "variables.input.clientMutationId"},
		{"a batch", "params.ref", "\n\n" + `[{"params": {"ref": 1}}]`, ""},
		{"a header", "x-request-id", "\nX-Request-Id: {{$guid}}", "X-Request-Id"},
		{"a parameter", "nonce", "?a=1&nonce={{$guid}}", "nonce"},
		{"a form", "order[ref]", "\nContent-Type: application/x-www-form-urlencoded\n\na=1&order%5Bref%5D={{$guid}}", ""},
		{"multipart", "ref", "\nContent-Type: multipart/form-data; boundary=b\n\n--b\nContent-Disposition: form-data; name=\"ref\"\n\nr-1\n--b--", ""},
		{"XML", "RequestId", "\n\n<order><s:RequestId>r-1</s:RequestId></order>", "RequestId"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if r := mustParse(t, post+c.request).Requests[1]; r.HasKey || r.LikeKey != c.like {
				t.Errorf("without the name: %#v", r)
			}
			f, err := Settings{Keys: []string{c.key}}.parse("a.http", []byte(post+c.request))
			if err != nil {
				t.Fatal(err)
			}
			if f.Requests[0].HasKey || !f.Requests[1].HasKey || f.Requests[1].LikeKey != "" {
				t.Errorf("with the name: %#v", f.Requests)
			}
		})
	}
}

func TestKeyThatNoRequestHas(t *testing.T) {
	for body, hint := range map[string]string{
		`{"order": {"ref": "r-1"}}`: " (did you mean order.ref?)",
		`{"Ref": "r-1"}`:            " (did you mean Ref?)",
		`{"ref": null}`:             "",
		`{"ref": ""}`:               "",
		`{"note": "a&ref=1"}`:       "",
	} {
		_, err := Settings{Keys: []string{"ref"}}.parse("a.http", []byte("POST localhost\n\n"+body))
		if want := `a field "ref"` + hint + ", which"; !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", body, err, want)
		}
	}
}
