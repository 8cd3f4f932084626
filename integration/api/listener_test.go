package api

import (
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A renamedListener has another address than its socket. It panics if it is closed twice.
type renamedListener struct {
	net.Listener
	name   string
	closed chan struct{}
}

func (l renamedListener) Addr() net.Addr { return &net.UnixAddr{Name: l.name} }
func (l renamedListener) Close() error   { close(l.closed); return l.Listener.Close() }

func TestListener(t *testing.T) {
	var asked []string
	b := kafkatest.RunT(t, kafkatest.Brokers(3), kafkatest.Topic("orders", 1), kafkatest.Listener(func(network, address string) (net.Listener, error) {
		asked = append(asked, address)
		l, err := net.Listen(network, address)
		if err != nil {
			return nil, err
		}
		return renamedListener{l, l.Addr().String(), make(chan struct{})}, nil
	}))
	if err := errors.Join(b.StopBroker(1), b.StartBroker(1), b.MoveLeader("orders", 0, 1)); err != nil {
		t.Fatal(err)
	}
	if want := []string{"127.0.0.1:0", "127.0.0.1:0", "127.0.0.1:0", b.Addr()}; !slices.Equal(asked, want) {
		t.Errorf("the function got %q, want %q", asked, want)
	}
	client := newClient(t, b)
	brokers, err := kadm.NewClient(client).ListBrokers(t.Context())
	var advertised []string
	for _, broker := range brokers {
		advertised = append(advertised, net.JoinHostPort(broker.Host, strconv.Itoa(int(broker.Port))))
	}
	if !slices.Equal(advertised, b.Addrs()) {
		t.Errorf("clients get %q (%v), want %q", advertised, err, b.Addrs())
	}
	if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr(); err != nil {
		t.Error(err)
	}
}

func TestListenerErrors(t *testing.T) {
	for want, names := range map[string][]string{
		`the address "pipe": want HOST:PORT`: {"a:1", "pipe"},
		"want one host for all brokers":      {"a:1", "b:2"},
	} {
		var opened []renamedListener
		_, err := kafkatest.Run(kafkatest.Brokers(2), kafkatest.Listener(func(network, address string) (net.Listener, error) {
			l, err := net.Listen(network, address)
			opened = append(opened, renamedListener{l, names[len(opened)], make(chan struct{})})
			return opened[len(opened)-1], err
		}))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
		for _, l := range opened {
			select {
			case <-l.closed:
			default:
				t.Errorf("%s is still open", l.name)
			}
		}
	}
	if _, err := kafkatest.Run(kafkatest.Listener(net.Listen, 0, 0)); err == nil || !strings.Contains(err.Error(), "one for each broker") {
		t.Errorf("two ports for one broker: got %v", err)
	}
}
