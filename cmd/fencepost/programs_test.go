package main

import (
	"context"
	"io"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// testPrograms are what the test binary runs in place of the tests, by its only argument.
var testPrograms = map[string]func(){
	"producer":  func() { write(programClient(), "o-1") },
	"idle":      func() { must(programClient().Ping(context.Background())) },
	"careless":  func() { programClient().ProduceSync(context.Background(), kgo.StringRecord("o-1")) },
	"resender":  resend,
	"leaker":    leak,
	"generator": generate,
	"job":       func() { forward(func(n int) bool { return n < len(testOrders) }) },
	"service":   func() { forward(func(int) bool { return true }) },
	"dead-letters": func() {
		cl := programClient()
		if cl.ProduceSync(context.Background(), kgo.StringRecord("o-1")).FirstErr() != nil {
			must(cl.ProduceSync(context.Background(), &kgo.Record{Topic: "dead-letters", Value: []byte("o-1")}).FirstErr())
		}
	},
	"api": func() {
		cl := programClient()
		must(http.ListenAndServe("127.0.0.1:"+os.Getenv("PORT"), http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			body, err := io.ReadAll(r.Body)
			must(err)
			write(cl, string(body))
		})))
	},
}

var testOrders = []string{`{"id": "order-one"}`, `{"id": "order-two"}`, `{"id": "order-three"}`}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func programClient(options ...kgo.Opt) *kgo.Client {
	cl, err := kgo.NewClient(append(options,
		kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")...), kgo.DefaultProduceTopic("out"), kgo.AllowAutoTopicCreation(),
		kgo.MetadataMinAge(10*time.Millisecond), kgo.ProducerLinger(0))...)
	must(err)
	return cl
}

// write produces a record, and calls the API if the program has one.
func write(cl *kgo.Client, value string) {
	must(cl.ProduceSync(context.Background(), kgo.KeyStringRecord(value, value)).FirstErr())
	if url := os.Getenv("API"); url != "" {
		resp, err := http.Post(url+"/charges", "application/json", strings.NewReader(value))
		must(err)
		resp.Body.Close()
	}
}

// forward writes each record of the topic in, while goesOn says so for the number of records so far.
func forward(goesOn func(int) bool) {
	cl := programClient(kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("in"), kgo.DisableAutoCommit())
	defer cl.Close()
	for n := 0; goesOn(n); {
		for r := range cl.PollFetches(context.Background()).RecordsAll() {
			write(cl, string(r.Value))
			must(cl.CommitRecords(context.Background(), r))
			n++
		}
	}
}

// resend writes three records, two of them equal. It sends each up to three times, and always with a new timestamp, as sarama does.
func resend() {
	now := time.Now()
	for _, value := range []string{"o-1", "o-2", "o-2"} {
		var err error
		for range 3 {
			now = now.Add(time.Millisecond)
			cl := programClient(kgo.DisableIdempotentWrite(), kgo.RecordRetries(0))
			err = cl.ProduceSync(context.Background(), &kgo.Record{Value: []byte(value), Timestamp: now}).FirstErr()
			cl.Close()
			if err == nil {
				break
			}
		}
		must(err)
	}
}

// leak writes a secret twice.
func leak() {
	cl := programClient()
	for range 2 {
		must(cl.ProduceSync(context.Background(), &kgo.Record{Topic: "invoices", Value: []byte(os.Getenv("PAYMENTS_TOKEN"))}).FirstErr())
	}
}

// generate writes records without end, and aborts those with an even key.
func generate() {
	cl := programClient(kgo.TransactionalID("generator"))
	for n := 0; ; n++ {
		must(cl.BeginTransaction())
		r := &kgo.Record{Key: []byte(strconv.Itoa(n)), Value: []byte{0xff}, Headers: []kgo.RecordHeader{{Key: "type", Value: []byte("order")}}}
		must(cl.ProduceSync(context.Background(), r).FirstErr())
		must(cl.EndTransaction(context.Background(), n%2 == 1))
	}
}
