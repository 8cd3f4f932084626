package web

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"strings"
)

// contentPolicy lets the page load only files of this server.
const contentPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
	"form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

// secure sets security headers and rejects requests that pages of other sites send through a
// browser on this machine.
func (s *Server) secure(next http.Handler) http.Handler {
	crossOrigin := http.NewCrossOriginProtection()
	crossOrigin.SetDenyHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		(&Error{
			Status:  http.StatusForbidden,
			Message: fmt.Sprintf("the request comes from a page of another site: %q", r.Header.Get("Origin")),
			Want:    fmt.Sprintf("the page at http://%s/, or a client without the header Origin", r.Host),
		}).write(w)
	}))
	next = crossOrigin.Handler(next)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", contentPolicy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("X-Frame-Options", "DENY")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cross-Origin-Opener-Policy", "same-origin")
		h.Set("Cross-Origin-Resource-Policy", "same-origin")
		h.Set("Cache-Control", "no-store")
		if err := s.checkHost(r); err != nil {
			err.write(w)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// checkHost rejects a foreign host name. Otherwise another site could point its name to this server's
// address, and the browser would treat this server as that site (DNS rebinding).
func (s *Server) checkHost(r *http.Request) *Error {
	if isLoopback(r.Host) {
		return nil
	}
	if isLoopback(listenerAddr(r)) {
		return &Error{
			Status:  http.StatusForbidden,
			Message: fmt.Sprintf("invalid host %q, because this server listens on a loopback address", r.Host),
			Want:    "localhost, 127.0.0.1 or [::1]",
		}
	}
	host := hostOf(r.Host)
	if takesAnyHost(r) || isPrivateHost(host) || s.o.Advertises(host) {
		return nil
	}
	return &Error{
		Status:  http.StatusForbidden,
		Message: fmt.Sprintf("invalid host %q, because another site could point such a name to this server", r.Host),
		Want:    fmt.Sprintf("an IP address, or a name without a dot or under .internal; or let the broker advertise the name, as with --listen 0.0.0.0:9092=%s:9092", host),
	}
}

func takesAnyHost(r *http.Request) bool {
	if r.Method == http.MethodPost && r.URL.Path == "/advertise" {
		// Only this request tells a container the name of a remote Docker host. A browser sends Origin with every POST.
		return r.Header.Get("Origin") == ""
	}
	return r.URL.Path == "/healthz"
}

// isPrivateHost reports whether nobody can register a host in the public DNS.
func isPrivateHost(host string) bool {
	_, err := netip.ParseAddr(host)
	return err == nil || !strings.Contains(host, ".") || strings.HasSuffix(host, ".internal")
}

// hostOf returns the host of a HOST or HOST:PORT, in lower case.
func hostOf(address string) string {
	if host, _, err := net.SplitHostPort(address); err == nil {
		address = host
	}
	return strings.ToLower(strings.Trim(address, "[]"))
}

// isLoopback reports whether a HOST or HOST:PORT is always this machine.
func isLoopback(address string) bool {
	host := hostOf(address)
	if host == "localhost" || strings.HasSuffix(host, ".localhost") {
		return true
	}
	ip, err := netip.ParseAddr(host)
	return err == nil && ip.Unmap().IsLoopback()
}

// anonymous is Kafka's name for a client that has not authenticated.
const anonymous = "ANONYMOUS"

// authenticate applies the brokers' own rules if the server listens beyond loopback: it asks for the credentials of a Kafka user if they do.
// No ACL describes a request of this server, so with ACLs only a superuser may send those for which isPrivileged reports true.
func (s *Server) authenticate(next http.Handler, isPrivileged func(*http.Request) bool) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if isLoopback(listenerAddr(r)) {
			next.ServeHTTP(w, r)
			return
		}
		user, ok := s.userOf(r)
		if !ok {
			w.Header().Set("WWW-Authenticate", `Basic realm="fencepost", charset="UTF-8"`)
			(&Error{Status: http.StatusUnauthorized, Message: "wrong user or password", Want: "those of a Kafka client, as in http://USER:PASSWORD@" + r.Host}).write(w)
			return
		}
		hasACLs := s.o.IsSuperuser != nil
		if hasACLs && isPrivileged(r) && !s.o.IsSuperuser(user) {
			(&Error{
				Status:  http.StatusForbidden,
				Message: fmt.Sprintf("ACLs are on, and %q is no superuser", "User:"+user),
				Want:    "a user that the broker config super.users lists",
			}).write(w)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// userOf returns the Kafka user who has sent a request. ok is false if the password is wrong.
func (s *Server) userOf(r *http.Request) (user string, ok bool) {
	if s.o.HasPassword == nil {
		return anonymous, true // nothing proves a name in the request
	}
	user, password, _ := r.BasicAuth()
	return user, s.o.HasPassword(user, password)
}

// needsSuperuser reports whether a request of the API is privileged. A health check shows no record and changes nothing.
func needsSuperuser(r *http.Request) bool { return r.URL.Path != "/healthz" }

type listenerKey struct{}

// withListener returns the base context of all requests of a listener.
func withListener(l net.Listener) context.Context {
	return context.WithValue(context.Background(), listenerKey{}, l.Addr())
}

// listenerAddr returns the address of the listener that a request came through, or the local
// address of its connection if the listener is unknown.
func listenerAddr(r *http.Request) string {
	for _, key := range []any{listenerKey{}, http.LocalAddrContextKey} {
		if a, ok := r.Context().Value(key).(net.Addr); ok {
			return a.String()
		}
	}
	return ""
}
