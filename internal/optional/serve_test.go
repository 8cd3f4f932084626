package optional

import (
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// An exposedListener is on loopback, and claims to listen on all addresses.
type exposedListener struct{ net.Listener }

func (l exposedListener) Addr() net.Addr {
	return &net.TCPAddr{IP: net.IPv4zero, Port: l.Listener.Addr().(*net.TCPAddr).Port}
}

// startWithHTTP returns the URLs of the API and of the registry of a new broker.
func startWithHTTP(t *testing.T, isExposed bool, options []kafkatest.Option) map[string]string {
	t.Helper()
	var urls []string
	listen = func(network, address string) (net.Listener, error) {
		l, err := net.Listen(network, address)
		if err != nil {
			return nil, err
		}
		urls = append(urls, "http://"+l.Addr().String())
		if isExposed {
			return exposedListener{l}, nil
		}
		return l, nil
	}
	defer func() { listen = net.Listen }()
	b, err := kafkatest.Run(append(options, kafkatest.InMemory(), kafkatest.Topic("pay", 1), func(c *server.Config) error {
		c.Registry, c.HTTP = Registry{On: true}, HTTP{Address: "127.0.0.1:0", Version: func() string { return "test" }}
		return nil
	})...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { b.Close() })
	return map[string]string{"registry": urls[0], "api": urls[1]}
}

func TestACLsBeyondLoopback(t *testing.T) {
	const ok, empty, forbidden = http.StatusOK, http.StatusNoContent, http.StatusForbidden
	type options = []kafkatest.Option
	admin, app, acls := kafkatest.SASL("admin", "secret"), kafkatest.SASL("app", "secret"), kafkatest.ACLs()
	type request struct {
		line   string // USER SERVER METHOD PATH
		status int
	}
	for name, c := range map[string]struct {
		options    options
		isLoopback bool
		requests   []request
	}{
		"with SASL": {options: options{admin, app, acls, kafkatest.Superuser("admin")}, requests: []request{
			{"app api POST /users/admin", forbidden},
			{"app api GET /records/pay", forbidden},
			{"app api POST /records/pay", forbidden},
			{"app api GET /healthz", ok},
			{"nobody api GET /healthz", http.StatusUnauthorized},
			{"admin api GET /records/pay", ok},
			{"admin registry POST /subjects/pay/versions", ok},
			{"app registry POST /subjects/other/versions", forbidden},
			{"app registry POST /contexts/a/subjects/other/versions/", forbidden},
			{"app registry POST /%73ubjects/other/versions", forbidden},
			{"app registry DELETE /subjects/pay", forbidden},
			{"app registry PUT /config", forbidden},
			{"app registry POST /subjects/pay", ok},
			{"app registry GET /schemas/ids/1", ok},
			{"admin api POST /users/app", empty},
		}},
		"a name without SASL proves nothing": {options: options{acls, kafkatest.Superuser("admin")}, requests: []request{
			{"admin api GET /records/pay", forbidden}, {"admin registry POST /subjects/pay/versions", forbidden}, {"admin api GET /healthz", ok},
		}},
		"an anonymous superuser": {options: options{acls, kafkatest.Superuser("ANONYMOUS")}, requests: []request{{"app api GET /records/pay", ok}}},
		"without ACLs":           {options: options{app}, requests: []request{{"app api GET /records/pay", ok}, {"app registry POST /subjects/pay/versions", ok}}},
		"on loopback":            {options: options{app, acls}, isLoopback: true, requests: []request{{"nobody api GET /records/pay", ok}}},
	} {
		t.Run(name, func(t *testing.T) {
			urls := startWithHTTP(t, !c.isLoopback, c.options)
			for _, r := range c.requests {
				words := strings.Fields(r.line)
				req, err := http.NewRequestWithContext(t.Context(), words[2], urls[words[1]]+words[3], strings.NewReader(`{"schema": "\"string\""}`))
				if err != nil {
					t.Fatal(err)
				}
				req.SetBasicAuth(words[0], "secret")
				response, err := http.DefaultClient.Do(req)
				if err != nil {
					t.Fatal(err)
				}
				response.Body.Close()
				if response.StatusCode != r.status {
					t.Errorf("%s: got status %d, want %d", r.line, response.StatusCode, r.status)
				}
			}
		})
	}
}
