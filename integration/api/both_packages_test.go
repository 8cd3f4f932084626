package api

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/kafkatest"
)

func TestOptionsOfBothPackagesMix(t *testing.T) {
	cluster := kafkatest.RunT(t, kafkatest.Topic("orders", 1))
	b := kafkatest.RunT(t, fencepost.Upstream(cluster.Addr()), fencepost.HTTP("127.0.0.1:0"), fencepost.Registry())
	for url, want := range map[string]string{"http://" + b.HTTPAddr() + "/topics": "orders", b.RegistryURL() + "/subjects": "[]"} {
		resp, err := http.Get(url)
		if err != nil {
			t.Fatal(err)
		}
		body, _ := io.ReadAll(resp.Body)
		resp.Body.Close()
		if !strings.Contains(string(body), want) {
			t.Errorf("%s: got %s, want %s", url, body, want)
		}
	}
}
