package api

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/sr"
)

const orderSchema = "orders=../../internal/schema/testdata/order.avsc"

func TestRegistry(t *testing.T) {
	call := func(t *testing.T, b *kafkatest.Broker, method, path, body string) string {
		req, _ := http.NewRequest(method, "http://"+b.HTTPAddr()+path, strings.NewReader(body))
		req.Close = true
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		text, _ := io.ReadAll(resp.Body)
		return string(text)
	}
	t.Run("is off unless asked for", func(t *testing.T) {
		b := kafkatest.RunT(t, fencepost.HTTP("127.0.0.1:0"), kafkatest.Topic("orders", 1))
		if b.RegistryURL() != "" || kafkatest.RunT(t, fencepost.KeySchema("orders=long")).RegistryURL() != "" {
			t.Error("there is a registry")
		}
		if got := call(t, b, "GET", "/records/orders?decode=true", ""); !strings.Contains(got, "--registry or --schema") {
			t.Errorf("decode: got %s", got)
		}
		if got := call(t, b, "POST", "/scenario", "registry: true"); !strings.Contains(got, "a registry needs another broker") {
			t.Errorf("scenario: got %s", got)
		}
	})
	t.Run("decodes with a client's schema, also in the next test", func(t *testing.T) {
		b := kafkatest.RunT(t, fencepost.HTTP("127.0.0.1:0"), fencepost.Registry())
		client, _ := sr.NewClient(sr.URLs(b.RegistryURL()))
		if s, err := client.CreateSchema(t.Context(), "n-value", sr.Schema{Schema: `"int"`}); err != nil || s.ID != 1 {
			t.Fatalf("got %+v, %v", s, err)
		}
		call(t, b, "POST", "/scenario", "{registry: true, topics: [n]}")
		if err := b.Write(t.Context(), "n", []byte{0, 0, 0, 0, 1, 14}, []byte{0, 0, 0, 0, 2, 14}); err != nil {
			t.Fatal(err)
		}
		got, err := b.DecodedRecords("n")
		if err != nil || string(got[0].Value) != "7" || len(got[1].Value) != 6 {
			t.Errorf("got %v, %v", got, err)
		}
	})
	t.Run("encodes what is written", func(t *testing.T) {
		b := kafkatest.RunT(t, fencepost.HTTP("127.0.0.1:0"), fencepost.Schema(orderSchema), fencepost.KeySchema("orders=short"))
		call(t, b, "POST", "/records/orders", `[{"key": 7, "value": {"id": "a", "cents": 499}}, {"value": {"base64": "/w=="}}]`)
		got, err := b.Records("orders")
		if err != nil || string(got[0].Key) != "\x00\x07" || string(got[0].Value) != "\x00\x00\x00\x00\x01\x02a\xe6\x07\x00\x00" || string(got[1].Value) != "\xff" {
			t.Errorf("got %v, %v", got, err)
		}
		if got := call(t, b, "GET", "/records/orders?decode=true&contains=499", ""); !strings.Contains(got, `"key":"7","value":"{\"id\":\"a\",\"cents\":499,`) {
			t.Errorf("got %s", got)
		}
		if err := b.Write(t.Context(), "orders", map[string]any{"id": 1}); err == nil || !strings.Contains(err.Error(), "field id") {
			t.Errorf("got %v", err)
		}
	})
	t.Run("on a port that is in use", func(t *testing.T) {
		_, err := kafkatest.Run(fencepost.RegistryListen(kafkatest.RunT(t).Addr()))
		if e, ok := errors.AsType[*kafkatest.ListenError](err); !ok || !e.Registry {
			t.Errorf("got %v", err)
		}
	})
}
