package project

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/otherserver"
	"github.com/fencepostmq/fencepost/internal/sweep/realdata"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file chooses the servers that a confined program may reach, and learns from those that it was refused.

// Allow lets the program reach a server.
func (p *Project) Allow(address, why string) {
	if !slices.Contains(p.Program.MayConnect, address) {
		p.Program.MayConnect = append(p.Program.MayConnect, address)
		p.choose("may-connect", address, why)
	}
}

// maxLocalServers is the number of addresses that findLocalServers looks at.
const maxLocalServers = 50

// findLocalServers allows the stubs and registries on loopback that the settings name.
func (p *Project) findLocalServers() {
	var seen []string
	for _, s := range p.unused() {
		for s.value = range strings.SplitSeq(s.value, ",") {
			s.value = strings.Trim(s.value, `[]"' `)
			at, ok := p.localServerIn(s)
			address := net.JoinHostPort(at.Host, at.Port)
			if !ok || slices.Contains(p.options.MayConnect, address) || slices.Contains(seen, address) || len(seen) == maxLocalServers {
				continue
			}
			seen = append(seen, address)
			if doubt := p.doubtAbout(s, at); doubt != "" {
				p.suggest("may-connect", address, "only if each run may write there")
				p.keepOut(s.String() + " names " + address + ", " + doubt)
			} else {
				p.Allow(address, s.String()+" names this server; each run repeats its calls, so remove it if it has real data")
			}
		}
	}
}

// localServerIn returns the server on loopback that a setting names.
func (p *Project) localServerIn(s setting) (at realdata.Database, ok bool) {
	at, ok = realdata.Locate(strings.Replace(s.value, "://0.0.0.0", "://localhost", 1))
	if m := hostName().FindStringSubmatch(s.name); m != nil && !ok {
		at, ok = realdata.Locate(net.JoinHostPort(s.value, p.partsOf(m[1]).port.value))
	}
	if port, err := strconv.ParseUint(at.Port, 10, 16); !ok || err != nil || port == 0 {
		return at, false
	}
	if strings.Contains(s.name, "LISTENER") { // a setting of the broker itself, for docker compose
		return at, false
	}
	ip, _ := netip.ParseAddr(at.Host)
	return at, at.Host == "localhost" || ip.IsLoopback()
}

var (
	relayName   = text.Regexp(`(?i)_PROXY$|^DOCKER_HOST$`)
	storeName   = text.Regexp(`(?i)DB_|DATABASE|(?:^|_)(?:ES|S3)_`)
	otherBroker = text.Regexp(`(?i)amqp|rabbit|mqtt|nats|pulsar|stomp`)
)

// doubtAbout returns why a server on loopback may have real data, or "". No response tells a stub from a database that speaks HTTP.
func (p *Project) doubtAbout(s setting, at realdata.Database) string {
	// A schema registry in a container keeps its schemas in the user's Kafka.
	if service, _ := p.compose.Behind(at.Port); service != nil {
		return "the service " + service.Name + ", of which the runs get no copy"
	}
	switch {
	case at.Product != "", realdata.SchemeOf(s.name, "") != "", storeName().MatchString(s.name): // DYNAMODB_ENDPOINT=http://localhost:8000
		return "probably a database"
	case brokerPort().MatchString(at.Port), otherBroker().MatchString(s.name + " " + s.value):
		return "probably a broker"
	case relayName().MatchString(s.name):
		return "which leads to other servers"
	case strings.HasPrefix(s.value, "http"):
		return ""
	}
	// STORE=localhost:7000 may be anything.
	address, _ := netip.ParseAddrPort(net.JoinHostPort(strings.Replace(at.Host, "localhost", "127.0.0.1", 1), at.Port))
	switch product, isFree := otherserver.Probe(context.Background(), address); {
	case isFree:
		return "where nothing listens now, so it may be a database"
	case product == "", product == otherserver.HTTPProduct:
		return ""
	case product == otherserver.KafkaProduct:
		return "a Kafka broker; to use the run's, add --env '" + s.name + "={brokers}'"
	default:
		return "which is " + product + "; to give each run a copy, add --dependency NAME=URL, and give the program {NAME.host} and {NAME.port} with --env"
	}
}

func (p *Project) learnRefusals(start *sweep.Start) {
	for i, r := range start.Refused {
		p.Refused = slices.Insert(p.Refused, i, r.Text)
		if r.Database == "" && r.To.Unreadable == "" {
			p.suggest("may-connect", r.To.String(), "if the program needs this server, and each run may repeat its calls")
		}
	}
}
