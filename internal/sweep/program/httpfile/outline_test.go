package httpfile

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
)

func outlineOf(t *testing.T, location, body string) Outline {
	caller := callerFor(t, "POST "+web+"\nAuthorization: Bearer sesame", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Location", location)
		fmt.Fprint(w, body)
	})
	return mustPrepare(t, caller, 0).Send(t.Context()).Outline
}

func TestOutlineHasNoSecrets(t *testing.T) {
	o := outlineOf(t, "http://ada:hunter@shop.test/reset/QwErTyUi/k9x?code=Zm9vYmFyMTIz", `{
		"ok": true, "state": "FAILED", "echo": "sesame", "password": "swordfish", "jwt": {"refresh": "eyJhbGciOiJIUzI1NiJ9"},
		"text": "Key (email)=(ada@shop.test) exists", "aB3dE5fG7hI9jK1": true, "none": null, "list": [{"inner": 1}]}`)
	got, _ := json.Marshal(o)
	const want = `{"Location":"/reset/{id}/{id}","Members":{"?code":"*","echo":"*","jwt":"*","jwt.refresh":"*","list":"*","none":"","ok":"true",` +
		`"password":"*","state":"FAILED","text":"~HASH"}}`
	if want := strings.Replace(want, "HASH", string(o.Members["text"][1:9]), 1); string(got) != want {
		t.Errorf("\n got %s\nwant %s", got, want)
	}
}

func TestOutlineIsSmall(t *testing.T) {
	var wide strings.Builder
	for i := range 1000 {
		fmt.Fprintf(&wide, `"m%d": 1,`, i)
	}
	for name, c := range map[string]struct {
		body  string
		isCut bool
	}{
		"many members":  {`{"data": {` + wide.String() + `"z": 1}, "ok": true}`, true},
		"a long list":   {`{"ok": true, "data": [` + strings.Repeat(`{"a":1},`, 1<<17) + `1]}`, true},
		"a long text":   {`{"ok": true, "data": "` + strings.Repeat("a", 1<<20) + `"}`, true},
		"deep objects":  {`{"data": ` + strings.Repeat(`{"a":`, 5000) + "1" + strings.Repeat("}", 5000) + `, "ok": true}`, false},
		"a long name":   {`{"` + strings.Repeat("a", 9000) + `": 1, "ok": true}`, false},
		"invalid later": {`{"ok": true, 7: ]`, false},
	} {
		o := outlineOf(t, "/"+strings.Repeat("a/", 2000), c.body)
		if saved, _ := json.Marshal(o); len(saved) > 2000 || o.Members["ok"] != "true" || o.IsCut != c.isCut {
			t.Errorf("%s: %.2100s", name, saved)
		}
	}
}

func TestLogsIn(t *testing.T) {
	const post = "# @name a\nPOST " + web
	for content, want := range map[string]bool{
		post + "\n###\nGET " + web + "\nAuthorization: Bearer {{a.response.body.$.id}}": true,
		post + "\n###\nGET " + web + "/{{a.response.body.$.id}}":                        false,
		post + "/cookie\n\nuser=ada&password=test":                                      true,
		post + "/cookie\nAuthorization: Basic ada test":                                 true,
		post + "/cookie\n\nitem=tea":                                                    false,
		post + "\n\nuser=ada&password=test":                                             false,
	} {
		caller := callerFor(t, content, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/cookie" {
				http.SetCookie(w, &http.Cookie{Name: "id", Value: "7"})
			}
		})
		if got := mustPrepare(t, caller, 0).Send(t.Context()); got.LogsIn != want {
			t.Errorf("%q: LogsIn is %t", content, got.LogsIn)
		}
	}
}
