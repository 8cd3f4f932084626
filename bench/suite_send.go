//go:build unix

package main

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// suiteSendName begins the rows about the default rules of a suite.
const suiteSendName = "a synchronous send in a suite"

const suiteSends = 200

// printSuiteSend compares a send under the default rules of a suite with one without rules.
func printSuiteSend(ctx context.Context, out io.Writer, fencepost []string, rounds, share int) error {
	commands := [2][]string{with(fencepost, "--drop-acks"), fencepost}
	fmt.Fprint(out, tableHead("`--drop-acks`", "no rule"))
	for _, producer := range []struct {
		name    string
		options []kgo.Opt
	}{{"franz-go's defaults", nil}, {"no linger", []kgo.Opt{kgo.ProducerLinger(0)}}} {
		var millis [2][]float64
		for n := range 2 * rounds {
			i := (n + 1) / 2 % 2 // in the order A B B A
			took, err := timeSends(ctx, commands[i], suiteSends/share, producer.options)
			if err != nil {
				return err
			}
			millis[i] = append(millis[i], took.Seconds()*1e3)
		}
		goal{}.printRow(out, fmt.Sprintf("%s: ms with %s", suiteSendName, producer.name), millis[0], millis[1])
	}
	return nil
}

// timeSends returns the mean time of a send to a new broker, without the first send.
func timeSends(ctx context.Context, fencepost []string, sends int, options []kgo.Opt) (time.Duration, error) {
	s, err := startProcess(ctx, with(fencepost, "--listen", "127.0.0.1:0", "--topic", "orders")...)
	if err != nil {
		return 0, err
	}
	defer s.stop()
	producer, err := kgo.NewClient(append(options, kgo.SeedBrokers(s.address), kgo.DefaultProduceTopic("orders"))...)
	if err != nil {
		return 0, err
	}
	defer producer.Close()
	var began time.Time
	for n := range sends + 1 {
		if err := producer.ProduceSync(ctx, kgo.StringRecord(fmt.Sprint("order ", n))).FirstErr(); err != nil {
			return 0, err
		}
		if n == 0 {
			began = time.Now()
		}
	}
	return time.Since(began) / time.Duration(sends), nil
}
