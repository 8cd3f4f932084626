package server

import (
	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/wire"
)

// A DataError means that the broker cannot use the folder of --data. Its text says what to do.
type DataError struct{ Err error }

func (e *DataError) Error() string { return "--data: " + e.Err.Error() }
func (e *DataError) Unwrap() error { return e.Err }

// restore gives the brokers and the journal the state of the store, if there is one.
func (s *Server) restore() error {
	if s.Config.OpenStore == nil {
		return nil
	}
	memory, err := s.Backend.Memory("--data")
	if err != nil {
		return err
	}
	store, err := s.Config.OpenStore(s)
	if err != nil {
		return err
	}
	s.store = store
	return memory.Restore(store, s.Journal.Resume)
}

// FailData ends a broker whose store has failed, in a process that has to go on. When it returns, no client gets a response any more.
func (s *Server) FailData(err error) {
	s.dataFailure.CompareAndSwap(nil, &DataError{err})
	for _, node := range s.Backend.Nodes() {
		s.Wire.CrashBroker(node, wire.Firing{Rule: "failure of the data folder"})
	}
	s.Wire.RejectConnections()
}

// DataFailure returns the first error of FailData, or nil.
func (s *Server) DataFailure() error {
	if err := s.dataFailure.Load(); err != nil {
		return err
	}
	return nil
}

// AbandonData is for a start that has failed. Its flags, such as --brokers, must not bind a new folder. Close has to follow.
func (s *Server) AbandonData() {
	if s.store != nil && !s.Usage.AnyRequest.Load() {
		s.store.Abandon()
	}
}

func (s *Server) hasRestored(t broker.Topic) bool {
	memory, err := s.Backend.Memory("--data")
	return err == nil && memory.HasRestored(t)
}
