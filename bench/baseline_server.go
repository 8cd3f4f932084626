//go:build unix

package main

import (
	"bufio"
	"encoding/binary"
	"flag"
	"fmt"
	"io"
	"net"
	"syscall"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// baselineCommand is the first argument of a bench process that serves as the baseline.
const baselineCommand = "baseline"

// chunkSize is how much memory the baseline takes at a time, 64 MiB. Larger chunks are not faster.
const chunkSize = 64 << 20

// A baseline is a server that no broker in memory can beat by much. It knows only where a
// request ends and whether it is a Produce or a Fetch.
type baseline struct {
	reuse   bool   // overwrite one chunk of memory again and again
	produce []byte // the response to every Produce request, with its length
	fetch   []byte // the response to every Fetch request, with its length and without records
	records int    // bytes of records in a Fetch response: as many whole batches as a client requests
}

// runBaseline prints the address of a baseline and serves until the process is killed.
func runBaseline(args []string, out io.Writer) error {
	flags := flag.NewFlagSet(baselineCommand, flag.ContinueOnError)
	records := flags.Int("records", 1, "records per batch")
	size := flags.Int("size", 100, "bytes per record")
	reuse := flags.Bool("reuse", false, "keep only the last 64 MiB of each connection")
	if err := flags.Parse(args); err != nil {
		return err
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	fmt.Fprintln(out, "listening on", l.Addr())
	batch := len(newBatch(*records, *size))
	b := baseline{reuse: *reuse, produce: produceResponse(), records: fetchSize / batch * batch}
	b.fetch = fetchResponse(b.records)
	for {
		c, err := l.Accept()
		if err != nil {
			return err
		}
		go b.serve(c)
	}
}

// serve flushes responses when no further request is buffered, as Fencepost does.
func (b *baseline) serve(c net.Conn) error {
	defer c.Close()
	const headerSize = 4 + 2 + 2 + 4 // length, API key, version, correlation id
	r, w := bufio.NewReaderSize(c, 256<<10), bufio.NewWriterSize(c, 64<<10)
	var chunks [][]byte
	var free []byte
	fetches := 0
	for {
		header, err := r.Peek(headerSize)
		if err != nil {
			return err
		}
		key, correlation := binary.BigEndian.Uint16(header[4:]), [4]byte(header[8:])
		size := 4 + int(binary.BigEndian.Uint32(header))
		if len(free) < size {
			if chunks == nil || !b.reuse {
				chunk, err := newChunk()
				if err != nil {
					return err
				}
				chunks = append(chunks, chunk)
			}
			free = chunks[len(chunks)-1]
		}
		if _, err := io.ReadFull(r, free[:size]); err != nil {
			return err
		}
		free = free[size:]

		response, records := b.produce, []byte(nil)
		if kmsg.Key(key) == kmsg.Fetch {
			// Any stored bytes will do. They are not in the CPU's cache, as in a real broker.
			perChunk := chunkSize / b.records
			chunk := chunks[fetches/perChunk%len(chunks)]
			response, records = b.fetch, chunk[fetches%perChunk*b.records:][:b.records]
			fetches++
		}
		w.Write(response[:4]) // Flush returns the error
		w.Write(correlation[:])
		w.Write(response[8:])
		w.Write(records)
		if r.Buffered() == 0 {
			if err := w.Flush(); err != nil {
				return err
			}
		}
	}
}

// newChunk maps new memory. The Go runtime would sometimes clear it first.
func newChunk() ([]byte, error) {
	return syscall.Mmap(-1, 0, chunkSize, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_ANON|syscall.MAP_PRIVATE)
}

func produceResponse() []byte {
	resp := kmsg.NewPtrProduceResponse()
	resp.Version = produceVersion
	resp.Topics = []kmsg.ProduceResponseTopic{{Topic: topic, Partitions: []kmsg.ProduceResponseTopicPartition{kmsg.NewProduceResponseTopicPartition()}}}
	return withLength(resp.AppendTo(make([]byte, 4+4+1))) // length, correlation id, no tags
}

// fetchResponse returns a response without its last field, the records.
func fetchResponse(records int) []byte {
	p := kmsg.NewFetchResponseTopicPartition()
	p.RecordBatches = make([]byte, records)
	resp := kmsg.NewPtrFetchResponse()
	resp.Version = fetchVersion
	resp.Topics = []kmsg.FetchResponseTopic{{Topic: topic, Partitions: []kmsg.FetchResponseTopicPartition{p}}}
	frame := withLength(resp.AppendTo(make([]byte, 4+4)))
	return frame[:len(frame)-records]
}

func withLength(frame []byte) []byte {
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
	return frame
}
