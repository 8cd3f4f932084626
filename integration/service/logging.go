package main

import (
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"runtime/debug"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The design logging charges each order, and prints far more for it than the end of an output has. It skips an order whose
// charge fails, and logs that with a stack trace and with its API_TOKEN.
func init() { designs["logging"] = logging }

func logging() {
	slog.Info("billing starts", "pid", os.Getpid())
	eachOrder(func(_ *kgo.Client, o order) {
		if err := chargeOnce(o); err != nil {
			fmt.Printf("ERROR <b>skipping</b> %s with token %s\n%s", o.ID, os.Getenv("API_TOKEN"), debug.Stack())
		}
		for step := range 200 {
			slog.Info("working", "order", o.ID, "step", step)
		}
	})
}

func chargeOnce(o order) error {
	body := strings.NewReader(fmt.Sprintf(`{"order": %q}`, o.ID))
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, os.Getenv("PAYMENTS_URL")+"/charges", body)
	check(err)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	return response.Body.Close()
}
