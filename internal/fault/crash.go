package fault

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/wire"
)

// DefaultDown is how long a broker is down after the action crash without a duration.
const DefaultDown = 3 * time.Second

// loseWord follows the action crash if the batches of the request are lost.
const loseWord = "lose"

// acknowledgeTime is how long a connection stays open after the acknowledgement of a lost batch. A client that notices the reset
// first would discard the response.
const acknowledgeTime = 200 * time.Millisecond

// parseCrash parses the rest of the action crash: the word lose, a duration and detect=DURATION, each optional.
func (p *parser) parseCrash() error {
	p.rule.Crash.Down = DefaultDown
	p.parseLose()
	if t := p.peek(); t.kind == wordToken && t.text[0] >= '0' && t.text[0] <= '9' {
		if err := p.duration(&p.rule.Crash.Down); err != nil {
			return err
		}
	}
	if p.parseLose(); !p.isKey() {
		return nil
	}
	if t := p.next(); t.text != "detect" {
		return p.fail(t, "unknown key "+strconv.Quote(t.text)+" of crash", "detect=DURATION, and other keys after the api", "detect")
	}
	p.next()
	defer p.parseLose()
	return p.duration(&p.rule.Crash.Detect)
}

func (p *parser) parseLose() {
	if t := p.peek(); !p.rule.Lose && t.kind == wordToken && strings.EqualFold(t.text, loseWord) {
		p.next()
		p.rule.Lose = true
	}
}

// crashText returns the action crash as a rule spells it.
func (r *Rule) crashText() string {
	text := Crash.String()
	if r.Lose {
		text += " " + loseWord
	}
	if r.Crash.Down != DefaultDown {
		text += " " + durationText(r.Crash.Down)
	}
	if r.Crash.Detect > 0 {
		text += " detect=" + durationText(r.Crash.Detect)
	}
	return text
}

// describeCrash describes the crash, such as: crash the broker for 3s, which the others notice after 1s.
func (r *Rule) describeCrash() string {
	text := "crash the broker for " + durationText(r.Crash.Down)
	if r.Crash.Detect > 0 {
		text += ", which the others notice after " + durationText(r.Crash.Detect)
	}
	return text
}

// crash crashes the broker that handles the request.
func (in *Injector) crash(req *wire.Request, f *firedRule) {
	in.Cluster.CrashNode(req.Node(), f.rule.Crash, f.firing())
}

// crashUnreplicated lets the broker respond to a Produce request without storing its batches, and crashes it. The crash comes first, so
// that it has happened when the client gets the response.
func (in *Injector) crashUnreplicated(ctx context.Context, req *wire.Request, f *firedRule) wire.Reply {
	req.Unreplicated = true
	reply := in.next.Handle(ctx, req)
	req.Unreplicated = false
	in.observe(After, req, reply.Result)
	in.crashLeader(req, f)
	reply.Reason = wire.ReasonCrash
	if reply.Response == nil {
		reply.Action = wire.Disconnect
	} else {
		reply.Mute = func() { req.Conn.Wait(context.WithoutCancel(ctx), acknowledgeTime) }
	}
	return reply
}

// crashLeader crashes the broker of a request. A single broker also stands for the brokers that survive, so only that connection ends.
// Otherwise the coordinator would fail, too, and a consumer would read its input again, which hides the loss.
func (in *Injector) crashLeader(req *wire.Request, f *firedRule) {
	if in.Cluster.HasOneBroker() {
		req.Conn.Crash(f.firing())
		return
	}
	in.crash(req, f)
}

// firesAt returns the phase in which it is decided whether the rule fires. For a batch that is lost, that is before it is handled.
func (r *Rule) firesAt() Phase {
	if r.Lose {
		return Before
	}
	return r.Phase
}
