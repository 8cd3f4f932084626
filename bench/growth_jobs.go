//go:build unix

package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// deleteTopics gives each topic a record and a group with an offset. It measures a DeleteTopics request for each topic, and the next start.
func deleteTopics(ctx context.Context, b *jobBroker, topics int) ([]time.Duration, error) {
	admin := kadm.NewClient(b.client)
	names, records := make([]string, topics), make([]*kgo.Record, topics)
	for i := range names {
		names[i] = fmt.Sprint("t", i)
		records[i] = &kgo.Record{Topic: names[i], Value: []byte(names[i])}
		if _, err := admin.CreateTopic(ctx, 1, 1, nil, names[i]); err != nil {
			return nil, err
		}
		var offsets kadm.Offsets
		offsets.AddOffset(names[i], 0, 0, -1)
		if err := admin.CommitAllOffsets(ctx, fmt.Sprint("g", i), offsets); err != nil {
			return nil, err
		}
	}
	if err := b.produceOnce(ctx, records...); err != nil {
		return nil, err
	}
	deletion, err := b.cpuOf(topics, func(i int) error {
		_, err := admin.DeleteTopic(ctx, names[i])
		return err
	})
	if err != nil {
		return nil, err
	}
	b.kill()
	again, err := startProcess(ctx, b.command...) // it prints its address after it has read the folder
	if err != nil {
		return nil, err
	}
	defer again.stop()
	start, err := cpuTime(again.pid)
	return []time.Duration{deletion, start}, err
}

func addRules(ctx context.Context, b *jobBroker, rules int) ([]time.Duration, error) {
	cpu, err := b.cpuOf(rules, func(i int) error {
		return b.post(ctx, "/faults", fmt.Sprintf("disconnect after produce topic=t%d", i))
	})
	return []time.Duration{cpu}, err
}

var withACLs = []string{
	"--broker-config", "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "--broker-config", "super.users=User:ANONYMOUS",
}

func createACLs(ctx context.Context, b *jobBroker, count int) ([]time.Duration, error) {
	admin := kadm.NewClient(b.client)
	cpu, err := b.cpuOf(count, func(i int) error {
		acl := kadm.NewACLs().Allow("User:app").Topics(fmt.Sprint("t", i)).Operations(kadm.OpWrite).ResourcePatternType(kadm.ACLPatternLiteral)
		results, err := admin.CreateACLs(ctx, acl)
		if err != nil {
			return err
		}
		return results[0].Err
	})
	return []time.Duration{cpu}, err
}

// compactBeside measures the request of fencepost compact, for a topic with one replaced record.
func compactBeside(ctx context.Context, b *jobBroker, megabytes int) ([]time.Duration, error) {
	if err := createTopic(ctx, b.address, 0); err != nil {
		return nil, err
	}
	writer, err := dial(ctx, b.address, 0)
	if err != nil {
		return nil, err
	}
	if _, err := writer.produce(workload{records: 100, size: 1000, requests: 10 * megabytes, inFlight: 5}); err != nil {
		return nil, err
	}
	if err := b.post(ctx, "/topics", "prices:1:cleanup.policy=compact"); err != nil {
		return nil, err
	}
	price := func(value string) *kgo.Record {
		return &kgo.Record{Topic: "prices", Key: []byte("tea"), Value: []byte(value)}
	}
	if err := b.produceOnce(ctx, price("3"), price("4")); err != nil {
		return nil, err
	}
	cpu, err := b.cpuOf(1, func(int) error { return b.post(ctx, "/topics/prices/compact", "") })
	return []time.Duration{cpu}, err
}

// A jobBroker is a Fencepost with its HTTP API and a client.
type jobBroker struct {
	*server
	client *kgo.Client
	url    string
}

func startJobBroker(ctx context.Context, fencepost []string) (*jobBroker, error) {
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	free.Close()
	s, err := startProcess(ctx, with(fencepost, "--listen", "127.0.0.1:0", "--http", free.Addr().String())...)
	if err != nil {
		return nil, err
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(s.address))
	if err != nil {
		s.stop()
		return nil, err
	}
	return &jobBroker{s, client, "http://" + free.Addr().String()}, nil
}

func (b *jobBroker) close() {
	b.client.Close()
	b.stop()
}

// cpuOf calls do n times, and returns the CPU time that the broker has taken meanwhile.
func (b *jobBroker) cpuOf(n int, do func(i int) error) (time.Duration, error) {
	before, err := cpuTime(b.pid)
	if err != nil {
		return 0, err
	}
	for i := range n {
		if err := do(i); err != nil {
			return 0, err
		}
	}
	after, err := cpuTime(b.pid)
	return after - before, err
}

// produceOnce uses a client of its own, because a producer would go on asking for the metadata of its topics.
func (b *jobBroker) produceOnce(ctx context.Context, records ...*kgo.Record) error {
	producer, err := kgo.NewClient(kgo.SeedBrokers(b.address), kgo.MetadataMinAge(10*time.Millisecond))
	if err != nil {
		return err
	}
	defer producer.Close()
	return producer.ProduceSync(ctx, records...).FirstErr()
}

func (b *jobBroker) post(ctx context.Context, path, body string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, b.url+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if resp.StatusCode >= http.StatusBadRequest {
		return fmt.Errorf("POST %s: %s: %s", path, resp.Status, text)
	}
	return err
}
