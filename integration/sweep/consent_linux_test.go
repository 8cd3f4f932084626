package sweep_test

import (
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// otherMachine is an address for documentation. Only a test's own network namespace has it.
const otherMachine = "192.0.2.1"

// inOwnNetwork reports whether the test runs in a network namespace with otherMachine. Otherwise it runs the test again in such a one.
func inOwnNetwork(t *testing.T) bool {
	t.Helper()
	const marker = "TEST_HAS_OWN_NETWORK"
	if os.Getenv(marker) != "" {
		return true
	}
	if output, err := exec.CommandContext(t.Context(), "unshare", "--map-root-user", "--net", "true").CombinedOutput(); err != nil {
		t.Skipf("this user may not create a network namespace: %v: %s", err, output)
	}
	const setUp = "PATH=$PATH:/usr/sbin:/sbin; ip link set lo up && ip address add " + otherMachine + `/32 dev lo && exec "$@"`
	cmd := exec.CommandContext(t.Context(), "unshare", "--map-root-user", "--net", "sh", "-c", setUp, "sh", os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v")
	cmd.Env = append(os.Environ(), marker+"=1")
	if output, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(output), "--- PASS: "+t.Name()) {
		t.Errorf("%v:\n%s", err, output)
	}
	return false
}

func TestRemoteDependencyNeedsConsent(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	if !inOwnNetwork(t) {
		return
	}
	const api = otherMachine + ":80"
	connections := serveAt(t, api)
	program := []string{"--input", "orders=" + ordersFile(t), "--", service(t, "", "")[1], "payments", "{dir}"}
	for name, c := range map[string]struct {
		command, url, allowed string
		isHTTP                bool
	}{
		"a sweep":             {"sweep --list", "http://" + otherMachine, api, true},
		"without confinement": {"sweep --list --confine=false", "http://" + otherMachine, api, true},
		"a single run":        {"", "http://" + otherMachine, api, true},
		"another port":        {"sweep --may-connect " + otherMachine + ":81", "http://" + otherMachine, api, true},
		"a path for each run": {"sweep", "https://" + otherMachine + "/{run}", otherMachine + ":443", true},
		"an unknown host":     {"sweep", "http://pay.invalid", "pay.invalid:80", true},
		"any other protocol":  {"sweep", api, api, false},
		"a shared database":   {"sweep", "mysql://app@" + otherMachine + "/shop_{run}", otherMachine + ":3306", false},
	} {
		output, code := inProject(t, t.TempDir(), slices.Concat(strings.Fields(c.command), []string{"--dependency", "PAYMENTS_URL=" + c.url}, program)...)
		if code != 2 || !strings.Contains(output, "--may-connect "+c.allowed) || strings.Contains(output, "PAYMENTS_URL=stub") != c.isHTTP || connections.Load() != 0 {
			t.Errorf("%s: exit code %d after %d connections:\n%s", name, code, connections.Load(), output)
		}
	}
	code, r := sweepInFolder(t, t.TempDir(), append([]string{"--list", "--dependency", "PAYMENTS_URL=http://" + otherMachine, "--may-connect", api}, program...)...)
	if code != 0 || connections.Load() < 2 { // the first only checks that the server is up
		t.Errorf("with consent: exit code %d after %d connections: %s", code, connections.Load(), r.Error)
	}
	redis := strings.Replace(servertest.Redis(t, "--bind", "127.0.0.1", otherMachine), "127.0.0.1", otherMachine, 1)
	program[len(program)-2] = "redis-balance"
	if code, r := sweepInFolder(t, t.TempDir(), append([]string{"--list", "--dependency", "REDIS_URL=" + redis}, program...)...); code != 0 {
		t.Errorf("with a copy: exit code %d: %s", code, r.Error)
	}
}

// serveAt starts an HTTP server, and returns the number of its connections.
func serveAt(t *testing.T, address string) *atomic.Int32 {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	connections := new(atomic.Int32)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	server.Listener.Close()
	server.Listener, server.Config.ConnState = l, func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			connections.Add(1)
		}
	}
	server.Start()
	t.Cleanup(server.Close)
	return connections
}
