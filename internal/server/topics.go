package server

import (
	"context"
	"fmt"

	"github.com/fencepostmq/fencepost/internal/broker"
)

// CreateTopic creates a topic in the running broker, see broker.ParseTopic.
func (s *Server) CreateTopic(spec string) error {
	t, err := broker.ParseTopic(spec)
	if err != nil {
		return err
	}
	if err := s.Backend.CreateTopic(t.Name, t.Partitions, t.Configs); err != nil {
		return fmt.Errorf("topic %q: %w", t.Name, err)
	}
	return nil
}

// DeleteTopic deletes a topic with its records. Its verdict stays, as after a client's request.
func (s *Server) DeleteTopic(ctx context.Context, name string) error {
	memory, err := s.Backend.Memory("deleting a topic")
	if err != nil {
		return err
	}
	s.Journal.BeforeDeletion(ctx, name)
	if err := memory.DeleteTopic(name); err != nil {
		return err
	}
	s.Journal.DeleteTopic(name)
	return nil
}
