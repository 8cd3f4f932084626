package main

import (
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// newPool returns a queue of records that are billed in the background.
//
// A sweep cannot see work in memory, so a kill finds a record there only if the work outlasts the sweep's own steps. No duration does that on
// every machine. So the process that a cell is going to kill never finishes its first record.
func newPool() chan<- *kgo.Record {
	pool := make(chan *kgo.Record, 1000)
	if strings.Contains(os.Getenv("FENCEPOST_CELL"), "/kill/") && len(readLines("started")) == 0 {
		appendLines("started", "yes")
		return pool
	}
	go func() {
		for r := range pool {
			time.Sleep(slowWork)
			check(bill(r))
		}
	}()
	return pool
}

// fetchOnlyInPoll keeps a client from fetching ahead. A kill at a Fetch then comes after all that the program does between two polls.
var fetchOnlyInPoll = kgo.MaxConcurrentFetches(0)
