package api

import (
	"crypto/tls"
	"errors"
	"io/fs"
	"os"
	"testing"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestTLS(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.TLS(), kafkatest.Brokers(2),
		kafkatest.Listen("127.0.0.1:0"), kafkatest.Listen("plaintext://127.0.0.1:0"),
		kafkatest.Fault("disconnect after produce attempt=1 times=all"))
	produce := func(address string, options ...kgo.Opt) {
		t.Helper()
		cl := newClient(t, b, append(options, kgo.SeedBrokers(address))...)
		if err := cl.ProduceSync(t.Context(), kgo.StringRecord("to "+address)).FirstErr(); err != nil {
			t.Error(err)
		}
	}
	produce(b.Addr(), kgo.DialTLSConfig(b.TLSConfig()))
	produce(b.Addrs()[2]) // the second listener of broker 1
	b.CheckExactlyOnce(t, "orders")

	t.Run("the certificate has the advertised name", func(t *testing.T) {
		c := b.TLSConfig()
		c.ServerName = "kafka.example"
		connect := func() error {
			conn, err := tls.Dial("tcp", b.Addr(), c)
			if err == nil {
				conn.Close()
			}
			return err
		}
		if connect() == nil {
			t.Error("the certificate has a name that is not advertised")
		}
		if err := b.Advertise("kafka.example:9092"); err != nil {
			t.Fatal(err)
		}
		if err := connect(); err != nil {
			t.Error(err)
		}
	})

	if _, err := os.Stat(b.CAFile()); err != nil {
		t.Error(err)
	}
	b.Close()
	if _, err := os.Stat(b.CAFile()); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("after Close, the file of the CA certificate has the error %v", err)
	}
}

func TestTLSOptions(t *testing.T) {
	withEmpty := kafkatest.TLSConfig(&tls.Config{Certificates: []tls.Certificate{{}}})
	for _, tt := range []struct {
		name    string
		options []kafkatest.Option
		want    string
	}{
		{"no certificate", []kafkatest.Option{kafkatest.Listen("ssl://127.0.0.1:0")}, "ssl://127.0.0.1:0 needs a certificate: --tls auto, or the option TLS"},
		{"another protocol", []kafkatest.Option{kafkatest.Listen("https://127.0.0.1:0")}, `invalid protocol in "https://127.0.0.1:0": want plaintext, ssl, sasl_plaintext or sasl_ssl`},
		{"one file", []kafkatest.Option{kafkatest.TLS("cert.pem")}, "invalid number of TLS files 1: want a certificate and its key, or none"},
		{"no configuration", []kafkatest.Option{kafkatest.TLSConfig(nil)}, "invalid TLS configuration: it is nil"},
		{"an empty certificate", []kafkatest.Option{withEmpty}, "the option TLSConfig: Certificates[0] needs a certificate and its key"},
		{"two certificates", []kafkatest.Option{withEmpty, kafkatest.TLS()}, "the option TLSConfig has a certificate: remove it, or the option TLS"},
		{"a missing file", []kafkatest.Option{kafkatest.TLS("cert.pem", "key.pem")}, "TLS certificate cert.pem with key key.pem: open cert.pem: no such file or directory"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if b, err := kafkatest.Run(tt.options...); err == nil {
				b.Close()
				t.Errorf("no error, want %q", tt.want)
			} else if err.Error() != tt.want {
				t.Errorf("error %q, want %q", err, tt.want)
			}
		})
	}
}
