package web

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestSecurity(t *testing.T) {
	const loopback, public = "127.0.0.1:9644", "10.0.0.5:9644"
	foreignHost := func(host string) *Error {
		return &Error{
			Message: `invalid host "` + host + `", because this server listens on a loopback address`,
			Want:    "localhost, 127.0.0.1 or [::1]",
		}
	}
	publicName := func(host, port string) *Error {
		return &Error{
			Message: `invalid host "` + host + port + `", because another site could point such a name to this server`,
			Want:    "an IP address, or a name without a dot or under .internal; or let the broker advertise the name, as with --listen 0.0.0.0:9092=" + host + ":9092",
		}
	}
	foreignOrigin := func(origin, host string) *Error {
		return &Error{
			Message: `the request comes from a page of another site: "` + origin + `"`,
			Want:    "the page at http://" + host + "/, or a client without the header Origin",
		}
	}
	for _, c := range []struct {
		name, listener, host, origin string
		want                         *Error // nil if the request is allowed
	}{
		{"address", loopback, "127.0.0.1:9644", "", nil},
		{"name", loopback, "localhost:9644", "", nil},
		{"name without port", loopback, "LocalHost", "", nil},
		{"name below localhost", loopback, "fencepost.localhost:9644", "", nil},
		{"another loopback address", loopback, "127.8.8.8:9644", "", nil},
		{"IPv6 address", "[::1]:9644", "[::1]:9644", "", nil},
		{"IPv6 address without port", "[::1]:9644", "[::1]", "", nil},
		{"foreign name", loopback, "evil.example:9644", "", foreignHost("evil.example:9644")},
		{"foreign name that begins with localhost", loopback, "localhost.evil.example", "", foreignHost("localhost.evil.example")},
		{"another address", loopback, "10.0.0.5:9644", "", foreignHost("10.0.0.5:9644")},
		{"no host", loopback, "", "", foreignHost("")},
		{"advertised name on a loopback listener", loopback, "broker.example", "", foreignHost("broker.example")},
		{"name without a dot", public, "fencepost:9644", "", nil},
		{"name without a dot on a listener for all addresses", "[::]:9644", "fencepost:9644", "", nil},
		{"any address", public, "192.0.2.7:9644", "", nil},
		{"any IPv6 address", public, "[::ffff:192.0.2.7]:9644", "", nil},
		{"name under internal", public, "Host.Docker.Internal:9644", "", nil},
		{"name below localhost on a public listener", public, "fencepost.localhost", "", nil},
		{"advertised name", public, "Broker.example:9644", "", nil},
		{"public name", public, "evil.example:9644", "", publicName("evil.example", ":9644")},
		{"public name with internal in it", public, "a.internal.example", "", publicName("a.internal.example", "")},
		{"public name that begins with an address", public, "10.0.0.5.example", "", publicName("10.0.0.5.example", "")},

		{"own page", loopback, "localhost:9644", "http://localhost:9644", nil},
		{"own page behind a TLS proxy", public, "broker.example", "https://broker.example", nil},
		{"foreign page", loopback, "localhost:9644", "http://evil.example", foreignOrigin("http://evil.example", "localhost:9644")},
		{"page of another port", loopback, "localhost:9644", "http://localhost:8080", foreignOrigin("http://localhost:8080", "localhost:9644")},
		{"page of another name", loopback, "localhost:9644", "http://127.0.0.1:9644", foreignOrigin("http://127.0.0.1:9644", "localhost:9644")},
		{"page without origin", loopback, "localhost:9644", "null", foreignOrigin("null", "localhost:9644")},
		{"foreign page on a public listener", public, "broker:9644", "http://evil.example", foreignOrigin("http://evil.example", "broker:9644")},
		{"invalid origin", loopback, "localhost:9644", "http://%", foreignOrigin("http://%", "localhost:9644")},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := newHarness(t)
			h.server.o.Advertises = func(host string) bool { return host == "broker.example" }
			listener, err := net.ResolveTCPAddr("tcp", c.listener)
			if err != nil {
				t.Fatal(err)
			}
			r := httptest.NewRequest("POST", "/reset", nil)
			r = r.WithContext(context.WithValue(r.Context(), http.LocalAddrContextKey, net.Addr(listener)))
			r.Host = c.host
			if c.origin != "" {
				r.Header.Set("Origin", c.origin)
			}
			h.produceExamples()
			w := httptest.NewRecorder()
			h.server.handler.ServeHTTP(w, r)
			checkResponse(t, r, w)
			if c.want == nil {
				if w.Code != http.StatusNoContent {
					t.Errorf("got status %d: %s", w.Code, w.Body)
				}
				return
			}
			wantError(t, w, http.StatusForbidden, *c.want)
			if len(h.journal.Events()) == 0 {
				t.Error("the request was rejected, but the events were reset")
			}
		})
	}
}

func TestListenerAddr(t *testing.T) {
	r := httptest.NewRequest("GET", "/", nil)
	if got := listenerAddr(r); got != "" {
		t.Errorf("got %q without an address", got)
	}
	loopback := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 9644}
	ctx := context.WithValue(r.Context(), http.LocalAddrContextKey, net.Addr(loopback))
	if got := listenerAddr(r.WithContext(ctx)); got != "127.0.0.1:9644" {
		t.Errorf("got %q, want the address of the connection", got)
	}
	all := newMemListener(&net.TCPAddr{IP: net.IPv4zero, Port: 9644})
	ctx = context.WithValue(withListener(all), http.LocalAddrContextKey, net.Addr(loopback))
	if got := listenerAddr(r.WithContext(ctx)); got != "0.0.0.0:9644" {
		t.Errorf("got %q, want the address of the listener", got)
	}
}

func TestSecurityHeaders(t *testing.T) {
	h := newHarness(t)
	for _, path := range []string{"/", "/verdict", "/nothing", "/metrics"} {
		header := h.get(path).Header()
		for name, want := range map[string]string{
			"Content-Security-Policy":      contentPolicy,
			"X-Content-Type-Options":       "nosniff",
			"X-Frame-Options":              "DENY",
			"Referrer-Policy":              "no-referrer",
			"Cross-Origin-Resource-Policy": "same-origin",
			"Access-Control-Allow-Origin":  "",
		} {
			if got := header.Get(name); got != want {
				t.Errorf("%s: got %s %q, want %q", path, name, got, want)
			}
		}
	}
}

func TestAuthenticate(t *testing.T) {
	s := newHarness(t).server
	s.o.HasPassword = func(user, password string) bool { return user == "app" && password == "secret" }
	handler := s.authenticate(newRouter(s.routes()), needsSuperuser)
	for _, tt := range []struct {
		name, listener, user, password string
		status                         int
	}{
		{"loopback", "127.0.0.1:9644", "", "", http.StatusOK},
		{"right", "0.0.0.0:9644", "app", "secret", http.StatusOK},
		{"none", "0.0.0.0:9644", "", "", http.StatusUnauthorized},
		{"wrong", "10.0.0.5:9644", "app", "wrong", http.StatusUnauthorized},
	} {
		t.Run(tt.name, func(t *testing.T) {
			listener, err := net.ResolveTCPAddr("tcp", tt.listener)
			if err != nil {
				t.Fatal(err)
			}
			r := httptest.NewRequest("GET", "/faults", nil)
			r = r.WithContext(context.WithValue(r.Context(), http.LocalAddrContextKey, net.Addr(listener)))
			if tt.user != "" {
				r.SetBasicAuth(tt.user, tt.password)
			}
			w := httptest.NewRecorder()
			handler.ServeHTTP(w, r)
			if asks := w.Header().Get("WWW-Authenticate") != ""; w.Code != tt.status || asks != (tt.status == http.StatusUnauthorized) {
				t.Errorf("got status %d and headers %v, want status %d", w.Code, w.Header(), tt.status)
			}
		})
	}
}
