package confine

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/otherserver"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/sweep/program/workdir"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A Refusal is a server that the program has asked for in vain, or a folder that it could not change. As an error, it ends the sweep.
type Refusal struct {
	To       process.Destination // as it was first asked for
	Text     string              // names the address, what probably listens there, and the flag to add
	Database string              // the product, or ""
	IsBroker bool
	IsFree   bool // it is on loopback, and nothing listens there

	shown       string // what otherserver.Probe has found there
	isFatal     bool
	isOfCommand bool          // --setup, --effects, --teardown or --disturb was the first to ask
	explained   chan struct{} // is closed when the fields above are set
	isUsual     bool          // a run without faults has asked for it; the lock of the policy guards it
}

func (r *Refusal) Error() string { return r.Text }

// maxRefusals is the number of refused servers that a sweep names, and that of refused folders. It refuses any further ones, too.
const maxRefusals = 100

func (p *Policy) refuseLocked(run *Run, to process.Destination, isCommand bool) {
	i := slices.IndexFunc(p.refusals, func(r *Refusal) bool { return keyOf(r.To) == keyOf(to) })
	isAlike := func(r *Refusal) bool { return (r.To.File == "") == (to.File == "") }
	if i < 0 && len(lists.Filter(p.refusals, isAlike)) == maxRefusals {
		return
	}
	if i < 0 {
		i, p.refusals = len(p.refusals), append(p.refusals, &Refusal{To: to, isOfCommand: isCommand, explained: make(chan struct{})})
		go p.announce(p.refusals[i], run.serves) // a silent server takes seconds, and the program must not wait for that
	}
	r := p.refusals[i]
	r.isUsual = r.isUsual || run.WithoutFaults
	run.refusals = text.AppendNew(run.refusals, r)
}

func (p *Policy) announce(r *Refusal, isOwn func(process.Destination) bool) {
	defer close(r.explained)
	if r.To.File != "" {
		r.Text = text.Printable(ExplainWrite(p.Project, r.To))
	} else {
		r.Text = text.Printable("refused a connection to " + r.To.String() + ", " + p.explain(r, isOwn))
	}
	if r.isFatal {
		p.stop(r)
	} else if !r.IsQuiet() {
		p.Notice(r.Text)
	}
}

// IsQuiet reports whether a refusal is no news when it happens. Another process of the program may be about to listen at a free port.
// SQLite asks to write to its file, even if it only reads.
func (r *Refusal) IsQuiet() bool { return r.IsFree || r.To.File != "" }

func (p *Policy) stop(r *Refusal) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.err = cmp.Or(p.err, error(r))
}

// ExplainWrite returns the text for a refused change of a file.
func ExplainWrite(project *workdir.Project, to process.Destination) string {
	if to.Unreadable != "" {
		return "refused a write to " + to.File + ", " + unreadableText(to)
	}
	return project.ExplainRefusal(to.File)
}

func unreadableText(to process.Destination) string {
	return "because " + to.Unreadable + "; to run such a program, add --confine=false"
}

// explain finds out what a refused server is, and returns the words that follow its address.
func (p *Policy) explain(r *Refusal, isOwn func(process.Destination) bool) string {
	if r.To.Unreadable != "" {
		return unreadableText(r.To)
	}
	addFlag := "add --may-connect " + text.ShellWord(r.To.String())
	if isContainerEngine(r.To.Socket) {
		return "probably a container engine. A container cannot be confined: if the program runs in one, add --confine=false; if a command only starts a server in one, " + addFlag
	}
	c := connectionTo(r.To)
	if found, hasCopies := p.RealData.DependencyAt(context.Background(), c); found.Name != "" {
		r.isFatal = true
		return dependencyText(found, hasCopies, r.isOfCommand, addFlag)
	}
	shown, isFree := otherserver.Probe(context.Background(), c.Address)
	if !isFree && isOwn(r.To) { // the run has begun to listen there since the refusal, as when --setup waits for its server
		shown, isFree = "", true
	}
	r.shown, r.IsFree = shown, isFree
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
	if r.isOfCommand {
		return what + "; to allow it, " + addFlag
	}
	return fmt.Sprintf("%s; to allow it, %s, and each run repeats its calls; to cause faults at them, give the program its address "+
		"with --dependency NAME=URL, and for a config file also --template", what, addFlag)
}

func dependencyText(d dependency.Spec, hasCopies, isOfCommand bool, addFlag string) string {
	name, who := d.Name, "the program"
	if isOfCommand {
		who = "the command of --setup, --effects, --teardown or --disturb"
	}
	advice := fmt.Sprintf("Let %s read that variable, and prefer it to .env, or give it {%s.host} and {%[2]s.port}, in a config file with --template. "+
		"If it needs something else at that server, %s", who, name, addFlag)
	if d.FollowsReplicaSet() {
		advice = "With MongoDB, " + dependency.ReplicaSetAdvice + ". " + advice
	}
	if !hasCopies {
		return "the server of --dependency " + name + ", past its proxy. " + advice
	}
	return "the original of --dependency " + name + ". " + advice + ", but it can then change the original"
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
	all := lists.Filter(p.refusals, func(r *Refusal) bool { return includes(r) && !p.allowed[keyOf(r.To)] })
	p.mu.Unlock()
	for _, r := range all {
		<-r.explained
	}
	return lists.Filter(all, func(r *Refusal) bool { return !r.isFatal })
}

// Refusals returns those of all runs, apart from Err.
func (p *Policy) Refusals() []*Refusal { return p.list(func(*Refusal) bool { return true }) }

// RefusedWrites returns those of Refusals that are about files.
func (p *Policy) RefusedWrites() []*Refusal {
	return p.list(func(r *Refusal) bool { return r.To.File != "" })
}

// UsualRefusals returns those of Refusals that a run without faults has met.
func (p *Policy) UsualRefusals() []*Refusal {
	return p.list(func(r *Refusal) bool { return r.isUsual })
}

// rejectedWrite is the error of SQLite for a write to a file that it could only open for reading. Such a write makes no system call.
const rejectedWrite = "attempt to write a readonly database"

// End returns the texts of the refusals of a run that is closed. Afterwards Err covers that run. output is what the run has printed.
func (p *Policy) End(run *Run, output string) []string {
	if p == nil {
		return nil
	}
	refusals := p.list(func(r *Refusal) bool { return slices.Contains(run.refusals, r) })
	for _, r := range refusals {
		if r.To.File != "" && strings.Contains(output, rejectedWrite) { // the program may go on, but not as it does in production
			p.stop(&Refusal{To: r.To, Text: "the program has tried to write to SQLite. " + r.Text})
		}
	}
	return Texts(refusals)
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

// BuildFirst is the advice for a program that has failed after a refusal for which MayBeDownload holds.
const BuildFirst = "if the command builds the program or downloads something, as go run and mvn do, do that first"

// MayBeDownload reports whether a build tool may have asked for the server.
func (r *Refusal) MayBeDownload() bool {
	return r.Database == "" && !r.IsBroker && MayServeDownloads(r.To.Address, r.shown)
}

// MayServeDownloads reports whether a build tool may ask for an address. product is what otherserver.Probe returns for it.
func MayServeDownloads(address netip.AddrPort, product string) bool {
	if product == otherserver.HTTPProduct { // it is on loopback, and so most likely a service that the program calls
		return isProxy(address)
	}
	return address.IsValid()
}

// isProxy reports whether a variable such as HTTPS_PROXY or GOPROXY has a URL with the port of an address on loopback.
func isProxy(address netip.AddrPort) bool {
	for _, variable := range os.Environ() {
		name, value, _ := strings.Cut(variable, "=")
		if !strings.HasSuffix(strings.ToUpper(name), "PROXY") {
			continue
		}
		first, _, _ := strings.Cut(value, ",") // GOPROXY is a list
		if u, err := url.Parse(first); err == nil && u.Port() == fmt.Sprint(address.Port()) {
			return true
		}
	}
	return false
}

// Causes returns the lines that go before the error of a run without faults. The refusals are its most likely cause.
func (p *Policy) Causes() []string {
	if p.Err() != nil {
		return nil
	}
	refusals := p.Refusals()
	if slices.ContainsFunc(refusals, (*Refusal).MayBeDownload) {
		return append(Texts(refusals), BuildFirst)
	}
	return Texts(refusals)
}
