package clients

import (
	"flag"
	"os"
	"testing"

	"github.com/fencepostmq/fencepost/internal/wire"
	"go.uber.org/goleak"
)

// parallelClients does not depend on the number of CPUs, because clients mostly wait.
const parallelClients = "6"

// franzGoEnv is an environment variable that makes the test binary the program for
// franz-go.
const franzGoEnv = "FENCEPOST_FRANZ_GO"

func TestMain(m *testing.M) {
	wire.OverwriteRequests.Store(true)
	if os.Getenv(franzGoEnv) != "" {
		os.Exit(franzGo(os.Args[1:]))
	}
	flag.Parse()
	if err := flag.Set("test.parallel", parallelClients); err != nil {
		panic(err)
	}
	code := m.Run()
	if err := goleak.Find(); code == 0 && err != nil {
		println("goroutines are left:", err.Error())
		code = 1
	}
	os.Exit(code)
}
