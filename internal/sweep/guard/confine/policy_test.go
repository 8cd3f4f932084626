package confine

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
)

func TestHarmless(t *testing.T) {
	for target, want := range map[string]bool{
		"127.0.0.1:7000": true, "[::1]:7000": true, "0.0.0.0:7000": true, "[::ffff:127.0.0.1]:7000": true, "127.0.0.53:53": true,
		"127.0.0.2:7000": false, "127.0.0.1:7001": false, "127.0.0.1:0": false,
		"/run-dir/redis.sock": true, "/run/.s.PGSQL.7000": true,
		"/dev/log": true, "/var/run/nscd/socket": true, "/run/systemd/journal/socket": true, "/run/systemd/private": false, "/run/nscd/../db.sock": false,
		"/run/.s.PGSQL.5432": false, "/run/mysqld/mysqld.sock": false, "/run-dir/../redis.sock": false, "/run-dir2/redis.sock": false, "/run/docker.sock": false,
	} {
		to := process.Destination{Socket: target}
		if address, err := netip.ParseAddrPort(target); err == nil {
			to = process.Destination{Address: address}
		}
		if got := isHarmless(to, "/run-dir", []string{"", "127.0.0.1:7000"}); got != want {
			t.Errorf("%s: got %v", target, got)
		}
	}
	if isHarmless(process.Destination{Unreadable: "why"}, "", nil) {
		t.Error("an unknown address is harmless")
	}
}

func TestCheckAddresses(t *testing.T) {
	for address, isValid := range map[string]bool{
		"localhost:80": true, "[::1]:80": true, "/run/redis.sock": true,
		"": false, "8081": false, ":80": false, "host:": false, "host:0": false, "host:65536": false, "http://host:80": false, "a:1,b:2": false,
	} {
		if err := CheckAddresses([]string{address}); (err == nil) != isValid {
			t.Errorf("%q: got %v", address, err)
		}
	}
}

func TestCheckContainer(t *testing.T) {
	for line, want := range map[string]bool{
		"docker compose up -d db && ./billing": false, "docker run -v $(pwd):/app \\\n billing 2>&1": true,
		"docker run billing": true, "cd app && A=1 exec /usr/bin/podman run billing": true, "./billing --profile docker": false,
	} {
		if err := CheckCommand([]string{"sh", "-c", line}); strings.Contains(fmt.Sprint(err), "container") != want {
			t.Errorf("%s: got %v", line, err)
		}
	}
}

func TestCheckShellInContainer(t *testing.T) {
	if err := CheckCommand([]string{"docker", "run", "billing", "sh", "-c", "./migrate && ./billing"}); !strings.Contains(fmt.Sprint(err), "container") {
		t.Errorf("got %v", err)
	}
}
