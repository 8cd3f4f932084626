package project

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/confine"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/realdata"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file starts the program until a start shows nothing new.

// maxStarts is the limit of Describe.
const maxStarts = 8

// A Starter starts a program once, with some topics and without input.
type Starter func(program spec.Program, topics []string) (*sweep.Start, error)

// learned is what the earlier starts have shown.
type learned struct {
	needsService bool // the settings for the host are not enough
	topics       []string
	partitions   map[string]int // of the topics that the program creates
	listen       string
	guesses      []guess
	ownPorts     []guess  // see guessPorts
	tried        []string // the id of each guess so far
	reached      []string // the variables of the shell whose databases the program has tried to reach
}

// Describe starts the program of a project that was just read, and returns the project with what that has shown.
func Describe(ctx context.Context, p *Project, start Starter) (*Project, error) {
	files := p.files
	for n := 1; ; n++ {
		s := p.try(start)
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		next, isNew := p.learnFrom(s, files)
		if !isNew && n+2 <= maxStarts { // a wrong guess needs one more start without it
			isNew = p.guessPorts(s, files, &next)
		}
		if !isNew || n == maxStarts {
			p.conclude(s, files)
			return p, ctx.Err()
		}
		var err error
		if p, err = readWith(ctx, p.options, next); err != nil {
			return nil, err
		}
	}
}

// try returns nil if the program was not started, or its start has ended with an error. It adds what has gone wrong to the obstacles.
func (p *Project) try(start Starter) *sweep.Start {
	if p.Obstacles == nil {
		p.checkServices()
	}
	if p.Obstacles != nil {
		return nil
	}
	p.WasStarted = true
	s, err := p.startWithFiles(start)
	p.Obstacles = failuresOf(s, err)
	if r, ok := errors.AsType[*confine.Refusal](err); ok {
		p.needed = []confine.Refusal{*r}
	}
	if err != nil {
		return nil
	}
	// A program that goes on without a server, as without telemetry, does not need it.
	p.needed = lists.Filter(s.Refused, func(r confine.Refusal) bool { return r.Database != "" || p.Obstacles != nil })
	for _, topic := range p.learned.topics {
		s.Asks = text.AppendNew(s.Asks, topic)
	}
	maps.Copy(p.learned.partitions, s.Partitions) // the next start may find the topic, and not create it
	return s
}

// startWithFiles keeps the files of a start out of the project, because the next start may need others.
func (p *Project) startWithFiles(start Starter) (*sweep.Start, error) {
	dir, err := os.MkdirTemp("", "fencepost-init")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	if err := errors.Join(p.WriteVariables(dir), p.writeTemplates(dir)); err != nil {
		return nil, err
	}
	program := p.Program
	if p.variables != nil {
		program.EnvFile = filepath.Join(dir, OwnEnvFile)
	}
	for name := range p.templates {
		program.Templates = append(program.Templates, filepath.Join(dir, name))
	}
	decoys, env, err := p.takeDecoys()
	defer decoys.release()
	if err != nil {
		return nil, err
	}
	program.Env = slices.Concat(program.Env, env)
	s, err := start(program, p.withPartitions(p.learned.topics...))
	if err == nil {
		p.reached = decoys.reachedIn(s.Refused)
	}
	return s, err
}

// failuresOf returns why a program has not come to its input, each a sentence.
func failuresOf(s *sweep.Start, err error) []string {
	switch {
	case err != nil:
		return []string{err.Error()}
	case s.HasExited:
		failure := fmt.Sprintf("it has exited with code %d instead of waiting for records", s.ExitCode)
		if slices.ContainsFunc(s.Refused, func(r confine.Refusal) bool { return r.MayBeDownload() }) {
			failure += "; " + confine.BuildFirst
		}
		return []string{phrase.WithOutput(failure, s.Output).Error()}
	case !s.HasConnected && s.UsualBroker != "":
		return []string{"it has not connected to the broker, and its output names " + s.UsualBroker + ": see env and listen in the file"}
	case !s.HasConnected:
		return []string{phrase.WithOutput("it has not connected to the broker: see env and listen in the file", s.Output).Error()}
	case len(s.Reads) == 0:
		return []string{phrase.WithOutput("it has connected to the broker, but reads no topic", s.Output).Error()}
	}
	return nil
}

// learnFrom returns what the next start should have, and reports whether that is anything new. s may be nil.
func (p *Project) learnFrom(s *sweep.Start, files textFiles) (next learned, isNew bool) {
	next = p.learned
	if p.reached != nil {
		next.reached = slices.Concat(next.reached, p.reached)
		return next, true
	}
	if p.dropWrongPorts(s, &next) {
		return next, true
	}
	// KafkaJS exits at an unknown topic, and another client takes minutes to notice a new one.
	if s != nil && len(s.Asks) > len(next.topics) && (s.HasExited || len(s.Reads) == 0) {
		next.topics, isNew = s.Asks, true
	}
	for _, r := range p.needed {
		r.IsBroker = p.seemsBroker(r, files)
		isNew = p.guessFor(r, files, &next) || isNew
	}
	lacksRemedy := s != nil && p.Obstacles != nil && !isNew
	// A host of the compose file has no address here, so the program fails before any connection.
	if lacksRemedy && p.Program.Confine && p.compose.Services != nil {
		for f := range files {
			if !p.mayNameService(f) {
				continue
			}
			for _, g := range lists.Filter(p.guessesIn(f, ""), p.namesService) {
				if p.isWorthTrying(g, &next) {
					next.addGuess(g)
					isNew = true
				}
			}
		}
	}
	// A variable is better than a fixed address, which allows only one run at a time.
	if address := p.triedBroker(s, files); address != "" && next.listen == "" && len(next.tried) == len(p.learned.tried) {
		next.listen, isNew = address, true
	}
	// In CI, the job's DATABASE_URL may be enough for a start, but the scenario was written with the service's variables.
	lacksVariables := p.options.NeedsVariables && p.variables == nil
	serviceMayHelp := p.hasSkippedService && (lacksRemedy || lacksVariables)
	if serviceMayHelp && !isNew {
		next.needsService, isNew = true, true
	}
	return next, isNew
}

// guessFor looks in the files for a setting that leads the program away from a refused server. It reports whether next has changed.
//
// For example, the program was refused port 5432, and app.py has getenv("DB_PORT", 5432). Then the next start sets DB_PORT.
func (p *Project) guessFor(r confine.Refusal, files textFiles, next *learned) bool {
	if !r.To.Address.Addr().IsLoopback() {
		return false // another host may be production, and gets no copy
	}
	// With ports: ["6000:5432"] in the compose file, the code may have either number.
	port := portOf(r)
	_, containerPort := p.compose.Behind(port)

	// An earlier guess for this server was wrong, because the program has connected to it again.
	hasDropped := next.dropGuesses(port, containerPort)

	brokerPort := ""
	if r.IsBroker {
		brokerPort = port
	}
	for f := range files {
		if !strings.Contains(f.content, port) && !strings.Contains(f.content, containerPort) {
			continue // guessesIn is slow
		}
		for _, g := range p.guessesIn(f, brokerPort) {
			if g.port != port && g.port != containerPort {
				continue
			}
			if p.isWorthTrying(g, next) {
				next.addGuess(g)
				return true
			}
		}
	}
	return hasDropped
}

// isWorthTrying reports whether a guess can show something new in the next start.
func (p *Project) isWorthTrying(g guess, next *learned) bool {
	if slices.Contains(next.tried, g.id()) {
		return false
	}
	if slices.ContainsFunc(next.guesses, func(other guess) bool { return other.port == g.port }) {
		return false // one start cannot tell two guesses for a port apart
	}
	// The program does not use a default if the project sets that variable.
	isSet := func(s setting) bool { return p.isPassedOn(p.settings.get(s.name)) }
	return !lists.Every(g.settings, isSet)
}

func (l *learned) addGuess(g guess) {
	l.guesses = append(l.guesses, g)
	l.tried = append(l.tried, g.id())
}

// dropGuesses removes the guesses for some ports, and reports whether there were any.
func (l *learned) dropGuesses(ports ...string) bool {
	before := len(l.guesses)
	l.guesses = lists.Filter(l.guesses, func(g guess) bool { return !slices.Contains(ports, g.port) })
	return len(l.guesses) < before
}

// triedBroker returns the free address of this machine at which a program has looked for Kafka, or "".
func (p *Project) triedBroker(s *sweep.Start, files textFiles) string {
	if s != nil && s.HasConnected {
		return ""
	}
	for _, r := range p.needed {
		if r.IsFree && p.seemsBroker(r, files) {
			return "127.0.0.1:" + portOf(r)
		}
	}
	if s == nil {
		return ""
	}
	if host, port, err := net.SplitHostPort(s.UsualBroker); err == nil && realdata.IsLocal(host) {
		return "127.0.0.1:" + port
	}
	return ""
}

// seemsBroker reports whether a refused server is Kafka. If nothing listens there, only the settings and the files can show that.
func (p *Project) seemsBroker(r confine.Refusal, files textFiles) bool {
	if r.IsBroker || !r.IsFree || r.Database != "" {
		return r.IsBroker
	}
	port := portOf(r)
	if brokerPort().MatchString(port) || strings.HasSuffix(p.broker, ":"+port) {
		return true
	}
	return placesOf(files, port, `(?i:kafka|broker|bootstrap)[^/]*:`+port+`\b`) != ""
}

// conclude completes the project after its last start.
func (p *Project) conclude(s *sweep.Start, files textFiles) {
	for _, r := range p.needed {
		if r.Database == "" && !r.IsBroker && p.listsServer(r.To.String()) {
			p.Missing = append(p.Missing, fmt.Sprintf("if each run may write to %s, remove the # before may-connect and before that address", r.To))
		} else if r.To.Address.IsValid() {
			p.pointAt(r, files)
		}
	}
	if p.Obstacles == nil {
		p.choose("service", "true", "the program waits for records, so it gets all faults, even if it exits when it has been idle for long")
	}
	if s != nil && len(p.needed) == 0 {
		p.pointAtUnseen(files)
	}
	if p.Obstacles != nil || p.databases == nil {
		p.suggestFiles()
	}
	p.Learn(s)
}

// Check returns what has gone wrong in a start with the scenario file, and a line with the result.
func (p *Project) Check(s *sweep.Start, err error) (failures []string, result string) {
	const started = "started with " + FileName + ", the program "
	if failures := failuresOf(s, err); failures != nil {
		return failures, "NOT READY: " + started + "has not reached its topics."
	}
	if unread := lists.Filter(p.Inputs, func(topic string) bool { return !slices.Contains(s.Reads, topic) }); len(unread) > 0 {
		return nil, "NOT READY: " + started + "has not read " + text.JoinSome(unread, maxListed, "other topic") + "."
	}
	reads := started + "reads " + text.JoinSome(s.Reads, maxListed, "other topic")
	refused := slices.Clone(p.keptOut) // a program may call a server only for a record, and init sends none
	for _, r := range s.Refused {
		if r.Database != "" {
			return nil, fmt.Sprintf("NOT READY: %s, but was refused %s at %s.", reads, r.Database, r.To)
		}
		if r.To.File == "" {
			refused = text.AppendNew(refused, r.To.String())
		}
	}
	if !p.Program.Confine {
		return nil, "READY: " + reads + ". It is not confined, so it may have reached other servers than those of its run."
	}
	if refused != nil {
		return nil, fmt.Sprintf("NOT READY: %s, but no run may reach %s. If it needs that, complete the commented lines in %s; if not, run fencepost sweep.",
			reads, text.JoinSome(refused, maxListed, "other server"), FileName)
	}
	result = "READY: " + reads + ", and has reached only the servers of its run"
	if p.Program.MayConnect != nil {
		result += " and of may-connect"
	}
	return nil, result + "."
}
