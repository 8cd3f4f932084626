package server

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// SharedRules returns the rules that the broker shares between tests from its start.
func (c *Config) SharedRules() []fault.Rule {
	if !c.DropsAcks {
		return nil
	}
	return slices.DeleteFunc(fault.DropAcks(), func(shared fault.Rule) bool {
		return slices.ContainsFunc(c.Rules, func(own fault.Rule) bool { return fault.Replaces(own, shared) })
	})
}

// ShareRules adds the rules of a suite. They give way to those of a test.
func (s *Server) ShareRules(rules []fault.Rule) error {
	for _, r := range rules {
		if err := s.Faults.Share(r); err != nil {
			return err
		}
	}
	return nil
}

// Sharing returns what a verdict has to know of the shared rules, unless its query says otherwise.
func (s *Server) Sharing() verdict.Sharing {
	isOwn := map[string]bool{} // a test may repeat the rule of its suite
	for _, status := range s.Faults.OwnStatus() {
		isOwn[status.Rule.String()] = true
	}
	var rules []fault.Rule
	for _, status := range s.Faults.SharedStatus() {
		if !isOwn[status.Rule.String()] {
			rules = append(rules, status.Rule)
		}
	}
	return SharingOf(rules, s.Config.DropsAcks && len(isOwn) == 0)
}

// SharingOf describes shared rules for a verdict. With isSuite, only their damage counts.
func SharingOf(rules []fault.Rule, isSuite bool) verdict.Sharing {
	sharing := verdict.Sharing{IsSuite: isSuite}
	for _, r := range rules {
		sharing.Rules = append(sharing.Rules, verdict.SharedRule{Text: r.String(), Delays: r.Delay > 0, KeepsFromBroker: fault.KeepsFromBroker(r)})
	}
	return sharing
}
