package wire

import (
	"slices"

	"go.uber.org/zap"
)

// unservedFailure returns why a request with an API key that is not served ends its connection.
func unservedFailure(key int16) *failure {
	if api, known := LookupKnown(key); known {
		return closeWith(ReasonUnknownAPI, "%s (API key %d) is not served", api.Name, key)
	}
	return closeWith(ReasonUnknownAPI, "API key %d is not served", key)
}

// noteUnserved warns of the first request for an API that Kafka has and this server lacks.
func (s *Server) noteUnserved(h header) {
	api, known := LookupKnown(h.key)
	if !known {
		return
	}
	s.mu.Lock()
	at, noted := slices.BinarySearch(s.unserved, api.Name)
	if !noted {
		s.unserved = slices.Insert(s.unserved, at, api.Name)
	}
	s.mu.Unlock()
	if !noted {
		s.log.Warn("a client needs an API that is not served, see docs/apis.md", zap.String("api", api.Name))
	}
}

// Unserved returns the names of Kafka's APIs that clients have requested and that are not served, sorted.
func (s *Server) Unserved() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.unserved)
}

// ForgetUnserved empties the list of Unserved.
func (s *Server) ForgetUnserved() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unserved = nil
}
