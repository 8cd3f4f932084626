// Api takes orders at POST /orders. It stores each as a file in a directory, and sends it to the topic orders.
//
//	api [-outbox] HOST:PORT DIR
//
// Without -outbox it has a bug on purpose, which the tutorial in ../README.md finds: if it dies between the two writes, the order is never sent.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"io/fs"
	"log"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	maxBody       = 1 << 20 // bytes of a request
	relayInterval = 100 * time.Millisecond
)

type order struct {
	ID    string `json:"id"`
	Cents int    `json:"cents"`
}

type shop struct {
	db       *os.Root
	producer *kgo.Client
	outbox   bool
}

func main() {
	outbox := flag.Bool("outbox", false, "only store an order, and let a relay send it")
	flag.Parse()
	if flag.NArg() != 2 {
		log.Fatal("usage: api [-outbox] HOST:PORT DIR")
	}
	db, err := os.OpenRoot(flag.Arg(1))
	if err != nil {
		log.Fatal(err)
	}
	brokers := strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")
	producer, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.DefaultProduceTopic("orders"))
	if err != nil {
		log.Fatal(err)
	}
	s := &shop{db: db, producer: producer, outbox: *outbox}
	if s.outbox {
		go s.relay()
	}
	http.HandleFunc("POST /orders", s.postOrder)
	log.Fatal(http.ListenAndServe(flag.Arg(0), nil))
}

func (s *shop) postOrder(w http.ResponseWriter, r *http.Request) {
	var o order
	err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxBody)).Decode(&o)
	if err != nil || o.ID == "" {
		http.Error(w, `want {"id": "o-01", "cents": 1250}`, http.StatusBadRequest)
		return
	}
	if err := s.place(o); err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	w.WriteHeader(http.StatusCreated)
}

func (s *shop) place(o order) error {
	file, err := s.store(o)
	if err != nil || s.outbox {
		return err
	}
	return s.send(file)
}

// store returns the name of the order's file. The rename makes the write atomic, as a commit does.
func (s *shop) store(o order) (string, error) {
	value, err := json.Marshal(o)
	if err != nil {
		return "", err
	}
	file := "order-" + o.ID + ".txt"
	if err := s.db.WriteFile(file+".new", append(value, '\n'), 0o644); err != nil {
		return "", err
	}
	return file, s.db.Rename(file+".new", file)
}

// send returns when the broker has acknowledged the order in a file.
func (s *shop) send(file string) error {
	value, err := s.db.ReadFile(file)
	if err != nil {
		return err
	}
	return s.producer.ProduceSync(context.Background(), kgo.SliceRecord(value)).FirstErr()
}

func (s *shop) relay() {
	for range time.Tick(relayInterval) {
		if err := s.sendUnmarked(); err != nil {
			log.Print("the relay tries again: ", err)
		}
	}
}

// sendUnmarked marks an order only after its acknowledgement. So it may send an order twice, but loses none.
func (s *shop) sendUnmarked() error {
	files, err := fs.Glob(s.db.FS(), "order-*.txt")
	if err != nil {
		return err
	}
	for _, file := range files {
		_, err := s.db.Stat(file + ".sent")
		if !errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err := s.send(file); err != nil {
			return err
		}
		if err := s.db.WriteFile(file+".sent", nil, 0o644); err != nil {
			return err
		}
	}
	return nil
}
