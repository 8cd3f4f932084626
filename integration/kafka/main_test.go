// Package kafka compares Fencepost with Apache Kafka. It sends the same requests to both, and
// compares the responses field by field.
//
// A test case is a script. It is a list of steps, and each step sends a request. Scripts are in
// the files scripts_*_test.go, and the functions for their steps in steps_*_test.go. Kafka's
// responses to a script are in a recording in testdata, so that a plain go test needs no Kafka.
//
// To add a test case, add a script to one of the lists, such as produceScripts, and record
// Kafka's responses with -record. A new list also needs an entry in recordedScripts.
//
//	go test ./integration/kafka                              compares Fencepost with the recording
//	FENCEPOST_KAFKA=HOST:PORT go test ./integration/kafka    also compares that Kafka with the recording
//	FENCEPOST_KAFKA=start go test ./integration/kafka        downloads and starts Kafka for that
//	FENCEPOST_KAFKA=... go test ./integration/kafka -record  updates the recording
//	go test ./integration/kafka -update                      writes docs/apis.md#differences
//
// The scripts that wait for timeouts of groups also need FENCEPOST_TESTS=e2e.
//
// With a live Kafka TestRandom also compares random sequences of requests.
//
// Differences that are intended are listed in differences_test.go. Any other difference fails.
package kafka

import (
	"flag"
	"os"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/fencepostmq/fencepost/kafkatest"
	"go.uber.org/goleak"
)

// version is the version of Apache Kafka that recorded the responses. The script
// start-kafka downloads the same.
const version = "4.4.0"

var (
	record     = flag.Bool("record", false, "update the recording from the live broker")
	operations = flag.Int("operations", 50_000, "operations of the random comparison")
)

const (
	defaultPartitions = 1
	conditionTimeout  = 5 * time.Minute // until a broker has done something in the background, or has started on a busy machine
	responseTimeout   = time.Minute
	noResponseTimeout = 5 * time.Second // for requests to which Kafka does not respond
)

// parallelScripts is the default of -parallel. Scripts with groups mostly wait.
const parallelScripts = "8"

func TestMain(m *testing.M) {
	wire.OverwriteRequests.Store(true)
	flag.Set("test.parallel", parallelScripts) // flag.Parse may change it
	flag.Parse()
	code := m.Run()
	stopKafka()
	if err := goleak.Find(); code == 0 && err != nil {
		println("goroutines still running:", err.Error())
		code = 1
	}
	os.Exit(code)
}

// startFencepost starts a broker with default settings and this policy for unknown
// producers.
func startFencepost(t *testing.T, unknownProducer string) string {
	t.Helper()
	b := kafkatest.RunT(t, kafkatest.Listen("127.0.0.1:0"), kafkatest.AutoCreate(true), kafkatest.Partitions(defaultPartitions),
		kafkatest.UnknownProducer(unknownProducer))
	return b.Addr()
}
