package api

import (
	"net/http"
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// TestHTTPHost sends each request to the loopback address. Only its header Host has the name.
func TestHTTPHost(t *testing.T) {
	b, err := kafkatest.Run(fencepost.HTTP("0.0.0.0:0"), fencepost.RegistryListen("0.0.0.0:0"), kafkatest.Listen("127.0.0.1:0=kafka.example:9092"))
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	api := "http://" + b.HTTPAddr()
	advertise := api + "/advertise?address=docker.example:31000"
	for _, step := range []struct {
		method, url, host, origin string
		want                      int
	}{
		{"GET", api + "/topics", "broker:9644", "", http.StatusOK},
		{"GET", api + "/topics", "kafka.example:9644", "", http.StatusOK},
		{"GET", b.RegistryURL() + "/subjects", "kafka.example", "", http.StatusOK},
		{"GET", b.RegistryURL() + "/subjects", "docker.example", "", http.StatusForbidden},
		{"GET", api + "/healthz", "docker.example", "", http.StatusOK},
		{"POST", advertise, "docker.example", "http://docker.example", http.StatusForbidden},
		{"GET", api + "/topics", "docker.example", "", http.StatusForbidden},
		{"POST", advertise, "docker.example", "", http.StatusNoContent},
		{"GET", api + "/topics", "docker.example", "", http.StatusOK},
	} {
		r, err := http.NewRequestWithContext(t.Context(), step.method, step.url, nil)
		if err != nil {
			t.Fatal(err)
		}
		r.Host = step.host
		if step.origin != "" {
			r.Header.Set("Origin", step.origin)
		}
		response, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if response.StatusCode != step.want {
			t.Errorf("%+v: got status %d", step, response.StatusCode)
		}
	}
}
