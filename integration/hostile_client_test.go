//go:build linux

package integration

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	hostileConnections = 200       // open at the same time
	hostileMemory      = 256 << 20 // the broker's limit for records

	// The long times are for the full tier.
	attackTime, longAttackTime = 5 * time.Second, time.Minute
)

// A hostileClient attacks the broker over one connection until that is closed.
type hostileClient struct {
	name   string
	attack func(conn net.Conn, random *rand.Rand)
}

var hostileClients = []hostileClient{
	{"announces 100 MB and sends nothing", func(conn net.Conn, _ *rand.Rand) {
		conn.Write([]byte{0x06, 0x40, 0, 0, 0, 0, 0, 9}) // the broker may close the connection
		io.Copy(io.Discard, conn)                        // until the broker closes the connection
	}},
	{"announces 90 MB and sends half", func(conn net.Conn, _ *rand.Rand) {
		conn.Write([]byte{0x05, 0x5d, 0x4a, 0x80, 0, 0, 0, 9}) // the broker may close the connection
		conn.Write(halfFrame)                                  // the broker may close the connection
		io.Copy(io.Discard, conn)                              // until the broker closes the connection
	}},
	{"sends byte by byte", func(conn net.Conn, _ *rand.Rand) {
		writeSlowly(conn, request(kmsg.NewPtrMetadataRequest(), 9), 100*time.Millisecond)
	}},
	{"requests all metadata and does not read", func(conn net.Conn, _ *rand.Rand) {
		all := kmsg.NewPtrMetadataRequest()
		all.Topics = nil
		repeat(conn, request(all, 9), false)
	}},
	{"fetches everything and does not read", func(conn net.Conn, _ *rand.Rand) { repeat(conn, fetchEverything("orders"), false) }},
	{"fetches everything and reads", func(conn net.Conn, _ *rand.Rand) { repeat(conn, fetchEverything("orders"), true) }},
	{"sends a Fetch of 1 MB that waits for years", func(conn net.Conn, _ *rand.Rand) { repeat(conn, endlessFetch(), true) }},
	{"creates thousands of topics", func(conn net.Conn, random *rand.Rand) {
		for conn.SetWriteDeadline(time.Now().Add(time.Minute)) == nil {
			if !roundTrip(conn, createTopicsByMetadata(random.Uint64(), 2000)) {
				return
			}
		}
	}},
	{"sends gzip bombs", func(conn net.Conn, _ *rand.Rand) { repeat(conn, gzipBombRequest(), true) }},
	{"sends random bytes", func(conn net.Conn, random *rand.Rand) {
		raw := make([]byte, 100)
		for i := range raw {
			raw[i] = byte(random.Uint32())
		}
		binary.BigEndian.PutUint32(raw, 96)
		raw[4], raw[5], raw[6], raw[7] = 0, byte(random.IntN(80)), 0, byte(random.IntN(14))
		repeat(conn, raw, true)
	}},
	{"requests unknown APIs", func(conn net.Conn, random *rand.Rand) {
		repeat(conn, []byte{0, 0, 0, 10, 0x7f, byte(random.Uint32()), 0, 0, 0, 0, 0, 1, 0, 0}, true)
	}},
	{"uses a new producer id for each batch", func(conn net.Conn, random *rand.Rand) {
		for {
			if !roundTrip(conn, produceRequest("producers", oneRecordBatch(fixture.WithProducer(random.Int64N(math.MaxInt64), 0, 0)))) {
				return
			}
		}
	}},
	{"produces to 90,000 partitions at once", func(conn net.Conn, _ *rand.Rand) {
		repeat(conn, produceRequest("orders", make([][]byte, 90_000)...), true)
	}},
	{"announces a million topics and sends none", func(conn net.Conn, _ *rand.Rand) { repeat(conn, millionTopicsAnnounced(), true) }},
}

var halfFrame = make([]byte, 45<<20)

// repeat sends a request until the connection is closed. It may read the responses.
func repeat(conn net.Conn, frame []byte, read bool) {
	if read {
		go io.Copy(io.Discard, conn) // ends with the connection
	}
	for {
		if _, err := conn.Write(frame); err != nil {
			return
		}
	}
}

// roundTrip sends a request and reports whether a response came.
func roundTrip(conn net.Conn, frame []byte) bool {
	if _, err := conn.Write(frame); err != nil {
		return false
	}
	_, err := readFrame(conn)
	return err == nil
}

func fetchEverything(topic string) []byte {
	t := kmsg.NewFetchRequestTopic()
	t.Topic = topic
	for n := range int32(3) {
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.PartitionMaxBytes = n, math.MaxInt32
		t.Partitions = append(t.Partitions, p)
	}
	req := kmsg.NewPtrFetchRequest()
	req.MaxBytes, req.Topics = math.MaxInt32, append(req.Topics, t)
	return request(req, 11)
}

func endlessFetch() []byte {
	t := kmsg.NewFetchRequestTopic()
	t.Topic = "producers"
	p := kmsg.NewFetchRequestTopicPartition()
	p.FetchOffset, p.Partition = 0, 1
	for range 30_000 {
		t.Partitions = append(t.Partitions, p)
	}
	req := kmsg.NewPtrFetchRequest()
	req.MinBytes, req.MaxWaitMillis, req.Topics = math.MaxInt32, math.MaxInt32, append(req.Topics, t)
	return request(req, 11)
}

// createTopicsByMetadata returns a Metadata request that creates n topics.
func createTopicsByMetadata(first uint64, n uint64) []byte {
	req := kmsg.NewPtrMetadataRequest()
	req.AllowAutoTopicCreation = true
	for i := range n {
		t := kmsg.NewMetadataRequestTopic()
		t.Topic = kmsg.StringPtr(fmt.Sprintf("t.%d", first+i))
		req.Topics = append(req.Topics, t)
	}
	return request(req, 9)
}

var gzipBombRequest = sync.OnceValue(func() []byte { return produceRequest("orders", gzipBomb()) })

// millionTopicsAnnounced returns a Metadata request of 1 MB with an array length of a million.
func millionTopicsAnnounced() []byte {
	frame := append(request(kmsg.NewPtrMetadataRequest(), 1), make([]byte, 1<<20-100)...)
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
	binary.BigEndian.PutUint32(frame[len(frame)-(1<<20-100)-4:], 1_000_000)
	return frame
}

// TestHostileClients attacks a broker with many connections. Another producer still gets every
// acknowledgement, and the broker never uses more memory than documented.
func TestHostileClients(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	duration := attackTime
	if tier.Runs(tier.Full) {
		duration = longAttackTime
	}
	broker, addr := commandtest.Serve(t, "--memory", humanize.IBytes(hostileMemory), "--topic", "orders:3", "--topic", "producers:2",
		"--expect", "nothing", "--log-level", "error")
	attack := startAttack(addr)
	acks := produceDuringAttack(t, addr, duration)
	connections := attack.stop()
	t.Logf("%d acknowledgements, %d hostile connections", acks, connections)
	if connections < hostileConnections {
		t.Errorf("only %d hostile connections were served", connections)
	}

	peak := peakMemory(t, broker.Cmd.Process.Pid)
	most := hostileMemory + kafkatest.MemoryOverhead() + hostileConnections*kafkatest.ConnectionOverhead
	t.Logf("peak memory %s, documented limit %s", humanize.IBytes(peak), humanize.IBytes(uint64(most)))
	if peak > uint64(most) {
		t.Errorf("peak memory is %s, want at most %s", humanize.IBytes(peak), humanize.IBytes(uint64(most)))
	}
	if log := broker.Stderr.String(); strings.Contains(log, "please report it") {
		t.Errorf("a request caused an internal error:\n%s", commandtest.Shorten(log))
	}
	if code := broker.Signal(t, syscall.SIGTERM); code != 0 {
		t.Errorf("the broker ended with exit code %d", code)
	}
}

// An attack keeps hostile clients connected to a broker.
type attack struct {
	addr   string
	ctx    context.Context
	cancel context.CancelFunc
	work   sync.WaitGroup
	served atomic.Int64 // connections
}

func startAttack(addr string) *attack {
	a := &attack{addr: addr}
	a.ctx, a.cancel = context.WithCancel(context.Background())
	for n := range hostileConnections {
		a.work.Go(func() { a.reconnect(hostileClients[n%len(hostileClients)], rand.New(rand.NewPCG(uint64(n), 1))) })
	}
	return a
}

// reconnect runs a client again whenever its connection is closed.
func (a *attack) reconnect(h hostileClient, random *rand.Rand) {
	var d net.Dialer
	for ; a.ctx.Err() == nil; a.pause() {
		conn, err := d.DialContext(a.ctx, "tcp", a.addr)
		if err != nil {
			continue
		}
		a.served.Add(1)
		stop := context.AfterFunc(a.ctx, func() { conn.Close() })
		h.attack(conn, random)
		stop()
		conn.Close()
	}
}

// pause limits the rate of new connections, or the kernel would run out of ports.
func (a *attack) pause() {
	select {
	case <-a.ctx.Done():
	case <-time.After(20 * time.Millisecond):
	}
}

func (a *attack) stop() (served int64) {
	a.cancel()
	a.work.Wait()
	return a.served.Load()
}

// produceDuringAttack writes record by record, and fails the test if one is not acknowledged.
func produceDuringAttack(t *testing.T, addr string, duration time.Duration) (acks int) {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(addr), kgo.DefaultProduceTopic("orders"), kgo.ClientID("friendly"),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	ctx := commandtest.Context(t)
	for end := time.Now().Add(duration); time.Now().Before(end); acks++ {
		r := &kgo.Record{Key: []byte(key(acks)), Value: bytes.Repeat([]byte("v"), 1000)}
		if err := client.ProduceSync(ctx, r).FirstErr(); err != nil {
			t.Fatalf("record %d was not acknowledged: %v", acks, err)
		}
	}
	return acks
}

// peakMemory returns the most bytes that a process had resident.
func peakMemory(t *testing.T, pid int) uint64 {
	t.Helper()
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(status), "VmHWM:")
	kB, err := strconv.ParseUint(strings.Fields(rest)[0], 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return kB << 10
}
