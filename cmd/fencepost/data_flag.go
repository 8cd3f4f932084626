package main

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/datadir"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// errSupervisedData is for a program that fencepost feeds, kills or compares with other runs. All that assumes an empty broker.
var errSupervisedData = errors.New("--data is not for a program that fencepost feeds, times or kills: start fencepost --data without a program, and the program by itself")

// dataIn returns the option for --data. As Kafka does, the process ends if it cannot write, so no client gets a response.
func dataIn(path string, stderr io.Writer) kafkatest.Option {
	fail := func(err error) {
		fmt.Fprintln(stderr, text.Printable("fencepost: --data: "+err.Error()))
		os.Exit(exitError)
	}
	return func(c *server.Config) error {
		if path == "" { // such as a variable that is not set
			return errors.New("--data needs the name of a folder")
		}
		c.OpenStore = func(*server.Server) (broker.Store, error) { return datadir.Open(path, fail) }
		return nil
	}
}
