package confine

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/otherserver"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A Refusal is a server that the program has asked for in vain. As an error, it ends the sweep.
type Refusal struct {
	To       process.Destination // as it was first asked for
	Text     string              // names the address, what probably listens there, and the flag to add
	Database string              // the product, or ""
	IsBroker bool
	IsFree   bool // it is on loopback, and nothing listens there

	isFatal   bool
	explained chan struct{} // is closed when the fields above are set
	isUsual   bool          // a run without faults has asked for it; the lock of the policy guards it
}

func (r *Refusal) Error() string { return r.Text }

// maxRefusals is the number of refused servers that a sweep names. It refuses any further ones, too.
const maxRefusals = 100

func (p *Policy) refuseLocked(run *Run, to process.Destination) {
	i := slices.IndexFunc(p.refusals, func(r *Refusal) bool { return keyOf(r.To) == keyOf(to) })
	if i < 0 && len(p.refusals) == maxRefusals {
		return
	}
	if i < 0 {
		i, p.refusals = len(p.refusals), append(p.refusals, &Refusal{To: to, explained: make(chan struct{})})
		go p.announce(p.refusals[i]) // a silent server takes seconds, and the program must not wait for that
	}
	r := p.refusals[i]
	r.isUsual = r.isUsual || run.WithoutFaults
	run.refusals = text.AppendNew(run.refusals, r)
}

func (p *Policy) announce(r *Refusal) {
	defer close(r.explained)
	r.Text = text.Printable("the sweep has refused a connection to " + r.To.String() + ", " + p.explain(r))
	switch {
	case r.isFatal:
		p.mu.Lock()
		defer p.mu.Unlock()
		p.err = cmp.Or(p.err, error(r))
	case r.IsFree: // another process of the program may be about to listen there
	default:
		p.Notice(r.Text)
	}
}

// explain finds out what a refused server is, and returns the words that follow its address.
func (p *Policy) explain(r *Refusal) string {
	if r.To.Unreadable != "" {
		return "because " + r.To.Unreadable + "; to run such a program, add --confine=false"
	}
	addFlag := "add --may-connect " + text.ShellWord(r.To.String())
	if isContainerEngine(r.To.Socket) {
		return "probably a container engine. A container cannot be confined: if the program runs in one, add --confine=false, and otherwise " + addFlag
	}
	c := connectionTo(r.To)
	if name := p.RealData.DependencyAt(context.Background(), c); name != "" {
		r.isFatal = true
		return fmt.Sprintf("the original of --dependency %s. Let the program read that variable, and prefer it to .env, or give it {%[1]s.host} and {%[1]s.port}. "+
			"If it needs something else at that server, %s, but it can then change the original", name, addFlag)
	}
	shown, isFree := otherserver.Probe(context.Background(), c.Address)
	r.IsFree = isFree
	if shown == otherserver.KafkaProduct || p.seemsBroker(c.Address, isFree) {
		r.isFatal, r.IsBroker = true, true
		advice := "probably another Kafka broker. Give each client the address in KAFKA_BOOTSTRAP_SERVERS, or {brokers}. "
		if isFree {
			return advice + "If the address is in the code, add --listen " + c.Address.String()
		}
		if c.Address.Addr().IsLoopback() {
			advice += "If the address is in the code, stop that broker and add --listen " + c.Address.String() + ". "
		}
		return advice + "To let each run read and write the records there, " + addFlag
	}
	c.Ask = func() string { return shown }
	if product, remedy := p.RealData.DatabaseAt(context.Background(), c); product != "" {
		r.Database = product
		return fmt.Sprintf("probably %s; %s; to let each run write to your real data there, %s", product, remedy, addFlag)
	}
	what := cmp.Or(shown, "an unknown server")
	if c.Process != "" {
		what = "where " + c.Process + " listens"
	}
	if isFree {
		what = "where nothing listens"
	}
	return fmt.Sprintf("%s; to allow it, %s; to cause faults at its calls, give the program its address with --dependency NAME=URL", what, addFlag)
}

// seemsBroker reports whether the port of an address that could not be asked is one of Kafka's.
func (p *Policy) seemsBroker(address netip.AddrPort, isFree bool) bool {
	if address.Addr().IsLoopback() && !isFree {
		return false // it was asked, and may be Alertmanager at 9093
	}
	if isFree && p.HasFixedBroker {
		return false // the code lists localhost:9092,localhost:9093, and one of them is enough
	}
	return otherserver.IsUsualPort(address.Port())
}

// Err returns the refusal that ends the sweep, or nil.
func (p *Policy) Err() error {
	if p == nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.err
}

// list waits until some refusals are explained, and returns those that are not fatal. It calls includes with the lock.
func (p *Policy) list(includes func(*Refusal) bool) []*Refusal {
	if p == nil {
		return nil
	}
	p.mu.Lock()
	// One process of the program may have asked for another before that had opened its port.
	all := lists.Filter(p.refusals, func(r *Refusal) bool { return includes(r) && p.allowed[keyOf(r.To)] == refuse })
	p.mu.Unlock()
	for _, r := range all {
		<-r.explained
	}
	return lists.Filter(all, func(r *Refusal) bool { return !r.isFatal })
}

// Refusals returns those of all runs, apart from Err.
func (p *Policy) Refusals() []*Refusal { return p.list(func(*Refusal) bool { return true }) }

// End returns the texts of the refusals of a run whose gate is closed. Afterwards Err and LastingServers cover that run.
func (p *Policy) End(run *Run) []string {
	if p == nil {
		return nil
	}
	p.findLasting(run)
	return Texts(p.list(func(r *Refusal) bool { return slices.Contains(run.refusals, r) }))
}

// Unusual returns those of the texts of End that no run without faults has.
func (p *Policy) Unusual(texts []string) []string {
	if texts == nil {
		return nil
	}
	all := Texts(p.list(func(r *Refusal) bool { return !r.isUsual }))
	return lists.Filter(texts, func(t string) bool { return slices.Contains(all, t) })
}

// Texts returns the text of each refusal.
func Texts(refusals []*Refusal) (all []string) {
	for _, r := range refusals {
		all = append(all, r.Text)
	}
	return all
}

// Explain puts the refusals before the error of a run without faults, because they are its most likely cause.
func (p *Policy) Explain(err error) error {
	if err == nil || p.Err() != nil {
		return err
	}
	for _, r := range slices.Backward(p.Refusals()) {
		err = fmt.Errorf("%s\n%w", r.Text, err)
	}
	return err
}
