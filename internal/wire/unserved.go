package wire

import "go.uber.org/zap"

// unservedFailure returns why a request with an API key that is not served ends its connection.
func unservedFailure(key int16) *failure {
	if api, known := LookupKnown(key); known {
		return closeWith(ReasonUnknownAPI, "%s (API key %d) is not served", api.Name, key)
	}
	return closeWith(ReasonUnknownAPI, "API key %d is not served", key)
}

// An UnservedObserver is a Handler that learns of each request for an API that Kafka has and the server lacks.
type UnservedObserver interface{ NoteUnserved(api string) }

// noteUnserved tells the handler of such a request, and warns of the first one for each API.
func (s *Server) noteUnserved(h header) {
	api, known := LookupKnown(h.key)
	if !known {
		return
	}
	if observer, ok := s.handler.(UnservedObserver); ok {
		observer.NoteUnserved(api.Name)
	}
	if _, warned := s.warnedAPIs.LoadOrStore(h.key, true); !warned {
		s.log.Warn("a client needs an API that is not served, see docs/apis.md", zap.String("api", api.Name))
	}
}
