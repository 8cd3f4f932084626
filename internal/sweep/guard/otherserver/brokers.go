package otherserver

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/text"
)

// Brokers are the Kafka brokers that a program connects to, and that are not the sweep's. All runs share them, so that
// each address is asked once. A nil one has none.
type Brokers struct {
	dial Dial

	mu    sync.Mutex
	asked map[string]func() string // by Server.Name
	found map[string]*foundBroker  // the same
}

type foundBroker struct {
	isCertain bool
	processes []string
}

// NewBrokers returns an empty set, which asks each server through dial.
func NewBrokers(dial Dial) *Brokers {
	return &Brokers{dial: dial, asked: map[string]func() string{}, found: map[string]*foundBroker{}}
}

// Identify finds the brokers among the other servers of a run.
func (o *Brokers) Identify(ctx context.Context, otherServers []Server) {
	var wg sync.WaitGroup
	for _, s := range otherServers {
		wg.Go(func() {
			isKafka := o.Ask(ctx, s) == KafkaProduct
			mayBeKafka := !s.Address.Addr().IsLoopback() && !s.IsKnown && IsUsualPort(s.Address.Port())
			if isKafka || mayBeKafka {
				o.add(s, isKafka)
			}
		})
	}
	wg.Wait()
}

// Ask returns the product of a server, or "". It asks each server once, unless the context ends meanwhile.
func (o *Brokers) Ask(ctx context.Context, s Server) string {
	o.mu.Lock()
	if o.asked[s.Name] == nil {
		o.asked[s.Name] = sync.OnceValue(func() string { return o.askNow(ctx, s) })
	}
	ask := o.asked[s.Name]
	o.mu.Unlock()
	return ask()
}

func (o *Brokers) askNow(ctx context.Context, s Server) string {
	product := s.Ask(ctx, o.dial)
	if ctx.Err() != nil {
		o.mu.Lock()
		defer o.mu.Unlock()
		delete(o.asked, s.Name)
	}
	return product
}

func (o *Brokers) add(s Server, isCertain bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.found[s.Name] == nil {
		o.found[s.Name] = &foundBroker{isCertain: isCertain}
	}
	o.found[s.Name].processes = text.AppendNew(o.found[s.Name].processes, phrase.NameOf(s.Process))
}

// Has reports whether a server is certainly a broker.
func (o *Brokers) Has(name string) bool {
	if o == nil {
		return false
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.found[name] != nil && o.found[name].isCertain
}

// Notes returns one for each broker.
func (o *Brokers) Notes() (notes []string) {
	if o == nil {
		return nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(o.found)) {
		b, verb := o.found[name], "connects"
		if len(b.processes) > 1 {
			verb = "connect"
		}
		what := "another Kafka at " + name + ". The records there are not judged, and get no faults"
		if !b.isCertain {
			what = name + ", which has a usual port of Kafka, and is not asked because it is not on loopback. If it is a Kafka, the records there are not judged, and get no faults"
		}
		notes = append(notes, fmt.Sprintf("%s %s to %s: give each client the address in KAFKA_BOOTSTRAP_SERVERS, or {brokers}",
			text.JoinAnd(slices.Sorted(slices.Values(b.processes))), verb, what))
	}
	return notes
}

// Explain puts the notes before the error of a run without faults, because records that go elsewhere may be its cause.
func (o *Brokers) Explain(err error) error {
	var lines strings.Builder
	for _, note := range o.Notes() {
		lines.WriteString(note + "\n")
	}
	if err == nil || lines.Len() == 0 {
		return err
	}
	return fmt.Errorf("%s%w", lines.String(), err)
}

// UsualAddress matches an address at one of Kafka's usual ports in the output of a program. A connection that is refused is gone too soon to be seen.
var UsualAddress = text.Regexp(host + `:[12]?909[234]\b`)

// IsUsualPort reports whether brokers often have a port.
func IsUsualPort(port uint16) bool { return UsualAddress().MatchString(fmt.Sprint("host:", port)) }

// host matches a name or an IP address. Node and Java print IPv6 without brackets, as in ::1:9092.
const host = `(?:\[[0-9a-f:.]{2,45}\]|(?:\b[0-9a-f]{1,4})?(?::[0-9a-f]{0,4}){1,6}:[0-9a-f]{1,4}|[A-Za-z0-9][A-Za-z0-9._-]{0,252})`

// bootstrapAddress matches what librdkafka prints about a bootstrap server, at any port.
var bootstrapAddress = text.Regexp(`(` + host + `:[0-9]{1,5})/bootstrap`)

// NamedBroker returns an address that the output of a program shows to be meant as a broker, or "". own are the addresses of the run's broker.
// Without them, only a usual port shows that an address is another one.
func NamedBroker(output string, own []string) string {
	if m := bootstrapAddress().FindStringSubmatch(output); m != nil && len(own) > 0 && !slices.Contains(own, m[1]) {
		return m[1]
	}
	return UsualAddress().FindString(output)
}
