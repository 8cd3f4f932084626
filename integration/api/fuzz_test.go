package api

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/hex"
	"io"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"go.uber.org/zap/zaptest/observer"
)

// fuzzFaults change single partitions of requests and responses.
var fuzzFaults = []string{
	"error NOT_LEADER_OR_FOLLOWER before produce partition=1 times=all",
	"error REQUEST_TIMED_OUT after produce partition=2 times=all",
	"error UNKNOWN_SERVER_ERROR after fetch partition=0 every=2",
	"delay 10ms after metadata every=3",
	"drop after list_offsets every=5",
}

// FuzzConnection sends arbitrary bytes to a broker. The broker must log no error, stop, and give a
// verdict.
func FuzzConnection(f *testing.F) {
	for _, frame := range capturedFrames(f) {
		f.Add(frame)
	}
	for _, api := range wire.APIs() {
		for v := api.Min; v <= api.Max; v++ {
			req := kmsg.RequestForKey(api.Key)
			req.SetVersion(v)
			f.Add(kmsg.NewRequestFormatter().AppendRequest(nil, req, 1))
		}
	}
	f.Add(bytes.Repeat(produceRequest(1, 2), 3))
	f.Add(append(produceRequest(math.MaxInt32, 1), fetchRequest()...))
	f.Fuzz(func(t *testing.T, sent []byte) {
		synctest.Test(t, func(t *testing.T) { runFuzzed(t)(sent) })
	})
}

// runFuzzed starts a broker. The returned function sends bytes to it, in virtual time, and closes it.
func runFuzzed(t *testing.T, options ...kafkatest.Option) func(sent []byte) {
	core, logs := observer.New(zapcore.ErrorLevel)
	options = append(options,
		kafkatest.InMemory(), kafkatest.Topic("orders", 3), kafkatest.Seed(1), kafkatest.UnknownProducer("accept"),
		kafkatest.Memory(64<<20), kafkatest.Log(zap.New(core)),
	)
	for _, rule := range fuzzFaults {
		options = append(options, kafkatest.Fault(rule))
	}
	b, err := kafkatest.Run(options...)
	if err != nil {
		t.Fatal(err)
	}
	return func(sent []byte) {
		c, err := b.Dial(t.Context(), "", "")
		if err != nil {
			t.Fatal(err)
		}
		go io.Copy(io.Discard, c) // ends with the connection
		c.Write(sent)             // the broker may close before it has read all
		synctest.Wait()
		c.Close()
		b.Close()
		if _, err := b.Verdict(context.Background(), kafkatest.Query{}); err != nil {
			t.Errorf("Verdict: %v", err)
		}
		for _, e := range logs.All() {
			t.Errorf("%s: %v", e.Message, e.ContextMap())
		}
	}
}

// capturedFrames returns requests that stock clients sent: each alone, and all of a client together.
func capturedFrames(f *testing.F) (all [][]byte) {
	files, err := filepath.Glob("../../internal/wire/testdata/frames/*/*.hex")
	if err != nil || len(files) == 0 {
		f.Fatalf("no captured frames: %v", err)
	}
	byClient := map[string][]byte{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			f.Fatal(err)
		}
		raw, err := hex.DecodeString(strings.Join(strings.Fields(string(text)), ""))
		if err != nil {
			f.Fatalf("%s: %v", file, err)
		}
		frame := append(binary.BigEndian.AppendUint32(nil, uint32(len(raw))), raw...)
		all = append(all, frame)
		byClient[filepath.Dir(file)] = append(byClient[filepath.Dir(file)], frame...)
	}
	for _, frames := range byClient {
		all = append(all, frames)
	}
	return all
}

// produceRequest encodes a Produce of one idempotent batch for each partition. The batches have a
// header only.
func produceRequest(sequence int32, partitions int32) []byte {
	req := kmsg.NewPtrProduceRequest()
	req.Version, req.Acks = 9, -1
	topic := kmsg.ProduceRequestTopic{Topic: "orders"}
	for n := range partitions {
		batch := kmsg.RecordBatch{Length: 49, Magic: 2, ProducerID: 1, FirstSequence: sequence, NumRecords: 1}
		topic.Partitions = append(topic.Partitions, kmsg.ProduceRequestTopicPartition{Partition: n, Records: batch.AppendTo(nil)})
	}
	req.Topics = append(req.Topics, topic)
	return kmsg.NewRequestFormatter().AppendRequest(nil, req, 1)
}

// fetchRequest encodes a Fetch that waits for records for as long as possible.
func fetchRequest() []byte {
	req := kmsg.NewPtrFetchRequest()
	req.Version, req.MinBytes, req.MaxWaitMillis = 11, 1, math.MaxInt32
	t := kmsg.NewFetchRequestTopic()
	t.Topic, t.Partitions = "orders", append(t.Partitions, kmsg.NewFetchRequestTopicPartition())
	req.Topics = append(req.Topics, t)
	return kmsg.NewRequestFormatter().AppendRequest(nil, req, 1)
}
