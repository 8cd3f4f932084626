package dependency

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/address"
	"github.com/fencepostmq/fencepost/internal/text"
)

// checkConsent returns an error if every run would call a server on another machine, and the user has not allowed that.
// A database gets a copy, so users may well expect the same for a payment API.
func (s *Server) checkConsent(ctx context.Context) error {
	if _, isStub := s.spec.stub(); isStub || s.HasCopies() {
		return nil
	}
	a := address.Split(s.spec.URL)
	if placeholder().MatchString(a.Host) {
		return nil // each run starts a server of its own
	}
	host, port := a.HostPort()
	if host == "" {
		return nil // a unix socket
	}
	ips := lookUp(ctx, host)
	if len(ips) > 0 && lists.Every(ips, func(ip netip.Addr) bool { return ip.IsLoopback() || ip.IsUnspecified() }) {
		return nil
	}
	namesServer := func(entry string) bool {
		allowed, allowedPort, _ := net.SplitHostPort(entry)
		if allowedPort != port {
			return false
		}
		return strings.EqualFold(allowed, host) || slices.ContainsFunc(lookUp(ctx, allowed), func(ip netip.Addr) bool { return slices.Contains(ips, ip) })
	}
	if slices.ContainsFunc(s.options.MayConnect, namesServer) {
		return nil
	}
	server := text.Printable(net.JoinHostPort(host, port))
	remedy := "If it is a test server, add --may-connect " + text.ShellWord(server)
	if s.Kind() == HTTP {
		remedy += fmt.Sprintf(". To let Fencepost answer the calls instead, use --dependency %s=stub", s.spec.Name)
	}
	return fmt.Errorf("%s: %s is not on loopback, and Fencepost can't copy it, so it would receive the real calls of every run. %s", s.spec.Name, server, remedy)
}

// lookUp returns the IP addresses of a host, or none if it is unknown.
func lookUp(ctx context.Context, host string) []netip.Addr {
	ips, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	for i, ip := range ips {
		ips[i] = ip.Unmap()
	}
	return ips
}
