package kfake

import (
	"errors"
	"math/rand/v2"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cluster"
)

// running returns the brokers that are up.
func (c *Cluster) running() []cluster.Broker {
	return slices.DeleteFunc(c.Broker.Cluster().Brokers, func(b cluster.Broker) bool { return !b.Running })
}

// LeaderFor returns the broker that leads a partition, or -1.
func (c *Cluster) LeaderFor(topic string, partition int32) int32 {
	return int32(c.Broker.Leader(topic, int(partition)))
}

// MoveTopicPartition lets a broker lead a partition, in a new leader epoch. The broker gets a replica if it has none.
func (c *Cluster) MoveTopicPartition(topic string, partition, node int32) error {
	if err := c.memory.AssignLeader(topic, partition, node); err != nil {
		return err
	}
	c.server.Journal.LeadersMoved(1, nil)
	return nil
}

// ShufflePartitionLeaders lets a random broker lead each partition, in a new leader epoch.
func (c *Cluster) ShufflePartitionLeaders() {
	brokers := c.running()
	for _, p := range c.memory.Partitions() {
		if len(brokers) > 0 && c.memory.HasTopic(p.Topic) { // the internal topics are for RehashCoordinators
			c.MoveTopicPartition(p.Topic, p.Partition, brokers[rand.N(len(brokers))].ID) // the topic or the broker has just gone
		}
	}
}

// CoordinatorFor returns the broker that coordinates a group or a transactional id, or -1.
func (c *Cluster) CoordinatorFor(key string) int32 { return c.memory.Coordinator(key) }

// RehashCoordinators gives each group and each transactional id another coordinator, if there is more than one broker.
func (c *Cluster) RehashCoordinators() { c.memory.MoveAllCoordinators() }

// RemoveNode stops a broker, unless it is the last one. The others take over its partitions, groups and transactions.
func (c *Cluster) RemoveNode(node int32) error {
	c.removing.Lock()
	defer c.removing.Unlock()
	others := slices.DeleteFunc(c.running(), func(b cluster.Broker) bool { return b.ID == node })
	if len(others) == 0 {
		return errors.New("the last broker cannot be removed")
	}
	for _, p := range c.memory.Partitions() {
		if slices.Equal(p.ISR, []int32{node}) { // it would go offline
			c.MoveTopicPartition(p.Topic, p.Partition, others[0].ID) // the topic has just been deleted
		}
	}
	return c.Broker.StopBroker(int(node))
}
