package stage

import (
	"fmt"
	"net/url"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/guard/confine"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
)

// openGate confines the processes of the program. The user's other commands stay free, because a server of Setup may outlive the gate.
func (s *Stage) openGate() {
	policy, c := s.config.Policy, s.Commands
	if policy == nil {
		return
	}
	s.Confined = &confine.Run{Dir: c.Variables.dir, WithoutFaults: s.config.WithoutFaults, Addresses: s.ownAddresses}
	gate, err := process.OpenGate(runTag(s.config.Name), func(gate *process.Gate, to process.Destination) bool { return policy.Allows(s.Confined, gate, to) })
	s.Fail(err)
	c.gate = gate
}

// ownAddresses returns those of the run's servers and of its {port}s. Any goroutine may call it.
func (s *Stage) ownAddresses() []string {
	all := append(slices.Concat(s.Kafka.Server.Listeners()...), s.Kafka.Broker.HTTPAddr())
	if registry, err := url.Parse(s.Kafka.Broker.RegistryURL()); err == nil {
		all = append(all, registry.Host)
	}
	for _, p := range s.Proxies {
		own, _ := p.Calls.Addresses()
		for _, address := range own {
			all = append(all, address.String())
		}
	}
	v := s.Commands.Variables
	v.portsMu.Lock()
	defer v.portsMu.Unlock()
	for _, port := range v.ports {
		all = append(all, fmt.Sprint("127.0.0.1:", port))
	}
	return all
}
