package stage

import (
	"net/netip"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
)

// This file keeps the program out of the user's databases.

// protect completes the environment of an instance, or of the other commands. Each variable with the URL of a database gets the proxy's, also one of
// this process. Most drivers of PostgreSQL give their sessions the name in PGAPPNAME, by which those past the proxy are known.
func (v *Variables) protect(env []string, instance int) []string {
	values := valuesOf(env)
	for _, d := range v.dependencies {
		p, ok := d.(*Proxy)
		if !ok || !p.Calls.Server().HasCopies() {
			continue
		}
		server := p.Calls.Server()
		for name, value := range values {
			if server.Spec().HasURL(value) {
				env = append(env, name+"="+p.vars(instance)[p.name])
			}
		}
		if instance > 0 && values["PGAPPNAME"] == "" && p.Kind.IsDatabase() {
			env = append(env, "PGAPPNAME="+server.Application())
		}
	}
	return env
}

// A connected is a Process whose connections are known, as those of a process.Group are.
type connected interface {
	Connections(remote []netip.AddrPort) (ports []uint16, paths []string)
}

// connections returns those of all instances. Any goroutine may call it.
func (s *Stage) connections(remote []netip.AddrPort) (ports []uint16, paths []string) {
	for _, in := range s.Instances {
		in.mu.Lock()
		parts := partsOf(in.group)
		in.mu.Unlock()
		for _, p := range parts {
			if group, ok := p.(connected); ok {
				tcp, unix := group.Connections(remote)
				ports, paths = append(ports, tcp...), append(paths, unix...)
			}
		}
	}
	return ports, paths
}

// bypassError returns an error if the program has changed a database of the user, or has been kept from it, in any run.
func (c *Config) bypassError() error {
	for _, server := range c.Servers {
		if _, err := server.Bypass(); err != nil {
			return err
		}
	}
	return c.Policy.Err()
}

// bypassGrace is how long a program has to connect to the proxy, after it has connected to the server.
const bypassGrace = time.Second

// CheckBypass ends the run if the program connects to a database server only past its proxy, and its writes there would not be noticed.
func (s *Stage) CheckBypass(otherServers []string) {
	for _, p := range s.Proxies {
		_, server := p.Calls.Addresses()
		i := slices.IndexFunc(server, func(a netip.AddrPort) bool { return slices.Contains(otherServers, a.String()) })
		isWatched, _ := p.Calls.Server().Bypass()
		switch {
		case i < 0 || !p.Kind.IsDatabase() || p.Calls.Activity().Connections > 0 || isWatched:
		case p.bypassed.IsZero():
			p.bypassed = time.Now()
		case time.Since(p.bypassed) >= bypassGrace:
			s.Fail(dependency.PastProxyError(p.name, server[i]))
		}
	}
}
