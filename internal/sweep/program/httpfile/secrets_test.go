package httpfile

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestSecretsOfBodies(t *testing.T) {
	const part = "--b\r\nContent-Disposition: form-data; name="
	for body, want := range map[string]string{
		`{"a": "b\": \"", "token" : "s\u0031", "pwd": 1234, "max_tokens": 99, "key": "AIzaSyD4x9Qm2Lw7", "user": {"password": "s2"}}`: `s\u0031 s1 1234 s2`,
		`{"token": "cut`: "cut",
		"user%5Bpassword%5D=s%31&user[name]=ada&sig=AIzaSyD4x9Qm2Lw7&key=o-1":                                               "s%31 s1 AIzaSyD4x9Qm2Lw7",
		"<a><wsse:Password>s1</wsse:Password><name>ada</name><token><id>7</id></token></a>":                                 "s1",
		part + "\"token\"; filename=\"f\"\r\n\r\nfile\r\n" + part + "\"password\"\r\nA: b\r\n\r\ns1\r\n" + part + "\"cut\"": "s1",
	} {
		var s secretSet
		if s.addBody(body); strings.Join(s.values, " ") != want {
			t.Errorf("%s: got %q, want %s", body, s.values, want)
		}
	}
}

// TestCredentials has a response whose fields have no telling names. Its secrets are known before a later request sends one.
func TestCredentials(t *testing.T) {
	const a, b = "first0123456789", "second0123456789"
	const value = "{{login.response.body.$.data.a}}"
	for request, want := range map[string][]string{
		"\nAuthorization: Bearer " + value:            {a, b},
		"\nAuthorization: Sig id=1,v=" + value + ",x": {a, b},
		"\nAuthorization: Basic ada " + value:         {a, b},
		"\nCookie: id=" + value:                       {a, b},
		"?key=" + value:                               {a, b},
		"\n\n{\"token\": \"" + value + "\"}":          {a, b},
		"/" + value + "\nIdempotency-Key: " + value:   nil,
	} {
		c := callerFor(t, login+"POST "+web+"/a"+request, func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"order": "other0123456789", "data": {"a": %q, "b": %q, "name": "Ada", "n": 1234567890123456}}`, a, b)
		})
		mustPrepare(t, c, 0).Send(t.Context())
		if got := c.Secrets(); !slices.Equal(got, want) {
			t.Errorf("%q: got %q, want %q", request, got, want)
		}
	}
}

// largeBody has 15 MB, and a secret at its end.
func largeBody() string {
	return strings.Repeat(`{"id": 12345, "name": "abc"},`, 15_000_000/29) + `{"token": "s-last"}`
}

// TestLargeBody counts allocations, because they do not depend on the machine. A regular expression makes some for each field.
func TestLargeBody(t *testing.T) {
	body := largeBody()
	var s secretSet
	if n := testing.AllocsPerRun(1, func() { s.addBody(body) }); n > 100 || !slices.Equal(s.values, []string{"s-last"}) {
		t.Errorf("found %q with %.0f allocations", s.values, n)
	}
}

func BenchmarkLargeBody(b *testing.B) {
	body := largeBody()
	for b.Loop() {
		new(secretSet).addBody(body)
	}
}

func FuzzSecretsOfBodies(f *testing.F) {
	f.Add("\"token\":\"a\\", "; name=\"token\r\n\r\n<a:token>b</&token=")
	f.Fuzz(func(t *testing.T, a, b string) {
		var s secretSet
		if s.addBody(a + b); slices.Contains(s.values, "") {
			t.Error("an empty secret")
		}
	})
}

func TestResponseThatNeverEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := mustParse(t, "POST localhost").NewCaller(Options{Dial: func(context.Context, string, string) (net.Conn, error) {
			conn, server := net.Pipe()
			go io.WriteString(server, "HTTP/1.1 200 OK\r\n\r\ndata: x\n\n")
			return conn, nil
		}})
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		got := mustPrepare(t, c, 0).Send(ctx)
		if !got.Partial || got.Status != 0 || !errors.Is(got.Err, context.DeadlineExceeded) || got.Err.Error() != "status 200 came, but its body had not ended after 1m0s" {
			t.Errorf("got %+v", got)
		}
	})
}
