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
	"sync/atomic"
	"testing"
)

func redirect(w http.ResponseWriter, status int, location string) {
	w.Header().Set("Location", location)
	w.WriteHeader(status)
}

func TestRedirects(t *testing.T) {
	for _, c := range []struct {
		name, before, header string
		status               int
		location             string // PORT is that of the server
		isFollowed           bool
	}{
		{"a path", "", "", 307, "/pay/?a=1", true},
		{"a relative path", "", "", 308, "pay/?a=1#top", true},
		{"a URL", "", "", 307, "http://127.0.0.1:PORT/pay/?a=1", true},
		{"the name in the Host header", "", "Host: shop.test\n", 307, "http://shop.test/pay/?a=1", true},
		{"another port", "", "", 307, "http://127.0.0.1:1/pay/?a=1", false},
		{"another host", "", "", 307, "//shop.test:PORT/pay/?a=1", false},
		{"another name for loopback", "", "", 307, "http://localhost:PORT/pay/?a=1", false},
		{"another scheme", "", "", 308, "https://127.0.0.1:PORT/pay/?a=1", false},
		{"no Location", "", "", 307, "", false},
		{"no URL", "", "", 307, "http://[", false},
		{"303", "", "", 303, "/pay/?a=1", false},
		{"the file says no", "# @no-redirect\n", "", 307, "/pay/?a=1", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			caller := callerFor(t, c.before+"PUT "+web+"/pay\n"+c.header+"Idempotency-Key: k\n\nten", func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path == "/pay" {
					_, port, _ := net.SplitHostPort(r.Host)
					http.SetCookie(w, &http.Cookie{Name: "seen", Value: "1"})
					redirect(w, c.status, strings.ReplaceAll(c.location, "PORT", port))
					return
				}
				body, _ := io.ReadAll(r.Body)
				got := fmt.Sprintln(r.Method, r.RequestURI, r.Header.Get("Idempotency-Key"), r.Header.Get("Cookie"), string(body))
				if want := "PUT /pay/?a=1 k seen=1 ten\n"; got != want {
					t.Errorf("got %q, want %q", got, want)
				}
				w.WriteHeader(http.StatusCreated)
			})
			want := c.status
			if c.isFollowed {
				want = http.StatusCreated
			}
			if got := mustPrepare(t, caller, 0).Send(t.Context()); got.Status != want {
				t.Errorf("got %+v, want status %d", got, want)
			}
		})
	}
}

func TestRedirectLoop(t *testing.T) {
	var requests atomic.Int32
	caller := callerFor(t, "POST "+web, func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		redirect(w, 307, "/")
	})
	if got := mustPrepare(t, caller, 0).Send(t.Context()); got.Status != 307 || requests.Load() != 1+maxRedirects {
		t.Errorf("got %+v after %d requests", got, requests.Load())
	}
}

// TestRefusedAfterRedirect has a server that may have done some work before its redirect, so the request counts as delivered.
func TestRefusedAfterRedirect(t *testing.T) {
	caller := callerFor(t, "POST "+web, func(w http.ResponseWriter, _ *http.Request) { redirect(w, 307, "/next") })
	dial := caller.options.Dial
	caller.options.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		caller.options.Dial = func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("refused") }
		return dial(ctx, network, address)
	}
	if got := mustPrepare(t, caller, 0).Send(t.Context()); got.Refused || got.Err == nil {
		t.Errorf("got %+v", got)
	}
}

func TestValuesAfterRedirect(t *testing.T) {
	const location = "{{login.response.headers.Location}}"
	for _, c := range []struct {
		name, next string
		status     int // of the request that the redirect leads to
		want       []string
	}{
		{"of the last response", "GET " + location, 201, []string{"POST /login", "POST /login/", "GET /users/7"}},
		{"of the redirect", "GET " + web + "/{{login.response.headers.X-Step}}", 201, []string{"POST /login", "POST /login/", "GET /first"}},
		{"no Location after an error", "DELETE " + location, 500, []string{"POST /login", "POST /login/"}},
		{"the file follows it", "POST " + location, 201, []string{"POST /login", "POST /login/"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			requests := make(chan string, 9)
			caller := callerFor(t, login+c.next, func(w http.ResponseWriter, r *http.Request) {
				if requests <- r.Method + " " + r.URL.Path; r.URL.Path == "/login" {
					w.Header().Set("X-Step", "first")
					redirect(w, 307, "/login/")
				} else {
					redirect(w, c.status, "/users/7")
				}
			})
			for i := range 2 {
				if call, err := caller.Prepare(i); err == nil {
					call.Send(t.Context())
				}
			}
			var got []string
			for len(requests) > 0 {
				got = append(got, <-requests)
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
			caller.Forget(0)
			if _, err := caller.Prepare(1); !errors.Is(err, ErrMissing) {
				t.Errorf("after Forget: %v", err)
			}
		})
	}
}
