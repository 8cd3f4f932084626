package main

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"os"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The design payments charges each order with the API of PAYMENTS_URL.
func init() {
	designs["payments"] = func() {
		handleOrders(func(_ *kgo.Client, o order) error { return withRetries(func() error { return charge(o) }) })
	}
}

// paymentsClient has a new connection for each call, because on an old one it would repeat a call with a key by itself.
var paymentsClient = http.Client{Transport: &http.Transport{DisableKeepAlives: true}}

func charge(o order) error {
	body, err := json.Marshal(o)
	check(err)
	r, err := http.NewRequest(http.MethodPost, os.Getenv("PAYMENTS_URL")+"/charges", bytes.NewReader(body))
	check(err)
	switch bug {
	case "no-key":
	case "new-key":
		r.Header.Set("Idempotency-Key", rand.Text())
	default:
		r.Header.Set("Idempotency-Key", o.ID)
	}
	response, err := paymentsClient.Do(r)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK && bug != "swallows-503" {
		return fmt.Errorf("the charge of %s: %s", o.ID, response.Status)
	}
	var result struct{ Errors bool }
	if json.NewDecoder(response.Body).Decode(&result) == nil && result.Errors && bug != "ignores-body" {
		return fmt.Errorf("the charge of %s is rejected", o.ID)
	}
	return nil
}
