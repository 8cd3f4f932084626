package httpfile

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// callerFor returns a Caller whose {port:web} is a server with the handler.
func callerFor(t *testing.T, content string, handler http.HandlerFunc) *Caller {
	server := httptest.NewUnstartedServer(handler)
	if strings.Contains(content, "https://") {
		server.StartTLS()
	} else {
		server.Start()
	}
	t.Cleanup(server.Close)
	return mustParse(t, content).NewCaller(Options{
		Port: func(string) int { return server.Listener.Addr().(*net.TCPAddr).Port },
		Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
			if address != server.Listener.Addr().String() {
				t.Errorf("dialed %s", address)
				return nil, errors.New("not the test's server")
			}
			return new(net.Dialer).DialContext(ctx, network, address)
		},
	})
}

func TestLogin(t *testing.T) {
	c := callerFor(t, login+`POST {{login.response.headers.location}}/{{login.response.body.$.a[-1]}}?q={{login.response.body.$.a[0]}}
Authorization: Bearer {{login.response.body.$.token}}
Content-Type: application/json

{"a": "{{login.response.body.$['a'][0]}}", "n": {{login.response.body.$.n}}}`, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/login" {
			http.SetCookie(w, &http.Cookie{Name: "id", Value: "s-cookie", Secure: true})
			w.Header().Set("Location", "/home")
			w.WriteHeader(http.StatusFound)
			fmt.Fprint(w, `{"token": "s-token", "a": ["x&\"", "y?"], "n": 12345678901234567890}`)
			return
		}
		body, _ := io.ReadAll(r.Body)
		w.WriteHeader(http.StatusConflict)
		fmt.Fprintf(w, "%s\n\x1b[31m%s %s %s", r.RequestURI, r.Header.Get("Authorization"), r.Header.Get("Cookie"), body)
	})
	if _, err := c.Prepare(1); !errors.Is(err, ErrMissing) || !strings.Contains(err.Error(), "a.http:4: missing value {{login.response.headers.location}}") {
		t.Errorf("before the login: %v", err)
	}
	if got := mustPrepare(t, c, 0).Send(t.Context()); got.Status != 302 || got.Err != nil || got.Excerpt != "" {
		t.Fatalf("got %+v", got)
	}
	want := Response{Status: 409, Excerpt: `/home/y%3F?q=x%26%22 Bearer *** id=*** {"a": "x&\"", "n": 12345678901234567890}`}
	if got := mustPrepare(t, c, 1).Send(t.Context()); !reflect.DeepEqual(got, want) {
		t.Errorf("\n got %+v\nwant %+v", got, want)
	}
	if got := c.Secrets(); !slices.Equal(got, []string{"s-cookie", "s-token"}) {
		t.Errorf("Secrets() = %q", got)
	}
}

func TestValuesStayText(t *testing.T) {
	const value = "{{login.response.body.$.v}}"
	for _, c := range []struct{ request, body, want string }{
		{"GET " + value, `{"v": "http://staging.example/a"}`, "not loopback"},
		{"GET " + value, `{"v": "//staging.example/a"}`, "not loopback"},
		{"GET " + web + value, `{"v": "@staging.example/a"}`, "not loopback"},
		{"GET " + web + "\nA: " + value, `{"v": "a\r\nB: c"}`, "line break"},
		{"GET " + web + "\nA: " + value, `{"v": null}`, "missing value"},
		{"GET " + web + "\nA: " + value, `<html>`, "missing value"},
	} {
		caller := callerFor(t, login+c.request, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, c.body) })
		mustPrepare(t, caller, 0).Send(t.Context())
		if _, err := caller.Prepare(1); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%q with %s: got %v, want %q", c.request, c.body, err, c.want)
		}
	}
}

func TestSend(t *testing.T) {
	t.Setenv("HTTP_PROXY", "http://proxy.invalid")
	for _, c := range []struct {
		name    string
		handler http.HandlerFunc
		status  int
	}{
		{"a redirect", http.RedirectHandler("http://staging.example", http.StatusTemporaryRedirect).ServeHTTP, 307},
		{"early hints", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(103); w.WriteHeader(201) }, 201},
		{"a long error", func(w http.ResponseWriter, _ *http.Request) { http.Error(w, strings.Repeat("é", 999), 500) }, 500},
		{"no response", func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }, 0},
		{"half a response", func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Content-Length", "9") }, 0},
		{"too large", func(w http.ResponseWriter, _ *http.Request) { w.Write(make([]byte, maxResponse)) }, 0},
	} {
		for _, scheme := range []string{"http", "https"} {
			t.Run(c.name+" by "+scheme, func(t *testing.T) {
				var requests atomic.Int32
				caller := callerFor(t, "POST "+scheme+"://shop.localhost:{port:web}\nIdempotency-Key: 1", func(w http.ResponseWriter, r *http.Request) {
					requests.Add(1)
					c.handler(w, r)
				})
				call := mustPrepare(t, caller, 0)
				for range 2 {
					got := call.Send(t.Context())
					if got.Status != c.status || got.Refused || (got.Err == nil) != (c.status != 0) || len([]rune(got.Excerpt)) > maxExcerpt {
						t.Errorf("got %+v, want status %d", got, c.status)
					}
				}
				if n := requests.Load(); n != 2 {
					t.Errorf("two sends made %d requests", n)
				}
			})
		}
	}
}

func TestRefused(t *testing.T) {
	var dialed []string
	c := mustParse(t, "POST localhost:81").NewCaller(Options{Dial: func(_ context.Context, _, address string) (net.Conn, error) {
		dialed = append(dialed, address)
		return nil, errors.New("refused")
	}})
	if got := mustPrepare(t, c, 0).Send(t.Context()); !got.Refused || !slices.Equal(dialed, []string{"127.0.0.1:81", "[::1]:81"}) {
		t.Errorf("got %+v after dialing %q", got, dialed)
	}
}

func TestServerThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := mustParse(t, "POST localhost").NewCaller(Options{Dial: func(context.Context, string, string) (net.Conn, error) {
			conn, _ := net.Pipe()
			return conn, nil
		}})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if got := mustPrepare(t, c, 0).Send(ctx); !errors.Is(got.Err, context.DeadlineExceeded) || got.Refused {
			t.Errorf("after the deadline: %+v", got)
		}
		time.AfterFunc(time.Second, c.Close)
		if got := mustPrepare(t, c, 0).Send(t.Context()); !errors.Is(got.Err, context.Canceled) {
			t.Errorf("after Close: %+v", got)
		}
	})
}

func TestTimes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // the clock begins on 1 January 2000
		f := mustParse(t, "POST localhost\n\n{{$timestamp -1 s}} {{$isoTimestamp}} {{$datetime rfc1123 1 w}} {{$datetime 'DD.MM.YYYY [at] HH:mm.SSS' 1 M}}")
		const want = "946684799 2000-01-01T00:00:00.000Z Sat, 08 Jan 2000 00:00:00 GMT 01.02.2000 at 00:00.000"
		if got := encoded(t, f.NewCaller(Options{}), 0); !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
