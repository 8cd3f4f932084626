package stage

import (
	"fmt"
	"net/url"
	"slices"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/guard/confine"
)

// confine opens the gates for the program, and for Setup, Effects, Teardown and Disturb.
func (s *Stage) confine() {
	c := s.config
	if c.Policy == nil || s.Commands.lacksFiles {
		return
	}
	s.own.add(slices.Concat(s.Kafka.Server.Listeners()...)...)
	s.own.add(s.Kafka.Broker.HTTPAddr())
	if registry, err := url.Parse(s.Kafka.Broker.RegistryURL()); err == nil {
		s.own.add(registry.Host)
	}
	*s.Confined = confine.Run{
		Tag: runTag(c.Name), Dir: s.Commands.Variables.dir, Files: s.Commands.files, Addresses: s.ownAddresses,
		HasCommands: c.hasCommands(), WithoutFaults: c.WithoutFaults,
	}
	s.Fail(c.Policy.Open(s.Confined))
}

func (c *Config) hasCommands() bool { return c.Setup+c.Effects+c.Teardown+c.Disturb != "" }

// allow lets the run reach a proxy, and its copy.
func (s *Stage) allow(p *Proxy) {
	own, _ := p.Calls.Addresses()
	for _, address := range own {
		s.own.add(address.String())
	}
	s.own.add(p.Calls.CommandAddress())
}

// An addressList is safe for concurrent use, because a server of Setup may connect while further proxies start.
type addressList struct {
	mu  sync.Mutex
	all []string
}

func (l *addressList) add(addresses ...string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = append(l.all, addresses...)
}

func (l *addressList) list() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.all)
}

// ownAddresses returns those of the run's servers and of its {port}s. Any goroutine may call it.
func (s *Stage) ownAddresses() []string {
	all, v := s.own.list(), s.Commands.Variables
	v.portsMu.Lock()
	defer v.portsMu.Unlock()
	for _, port := range v.ports {
		all = append(all, fmt.Sprint("127.0.0.1:", port))
	}
	return all
}
