package project

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/otherserver"
	"github.com/fencepostmq/fencepost/internal/sweep/realdata"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file finds the servers that the settings name.

// hostsIn returns the hosts that a setting names, and reports whether they are of a database or of Kafka.
func (p *Project) hostsIn(s setting) (hosts []string, isData bool) {
	if list := brokerIn(s); list != "" {
		for address := range strings.SplitSeq(list, ",") {
			at, _ := realdata.Locate(strings.Trim(address, `"' `))
			hosts = append(hosts, at.Host)
		}
		return hosts, true
	}
	if m := inDSN().FindStringSubmatch(s.value); m != nil && !strings.Contains(s.value, "://") {
		return []string{m[1] + m[2]}, true
	}
	if m := inJSON().FindStringSubmatch(s.value); m != nil {
		return []string{m[1]}, false
	}
	if at, ok := realdata.Locate(s.value); ok {
		if !isAddress(s, at) {
			return nil, false
		}
		return []string{at.Host}, at.Product != ""
	}
	for _, m := range inURL().FindAllStringSubmatch(s.value, -1) {
		hosts = append(hosts, m[1])
	}
	if hosts != nil {
		return hosts, realdata.SchemeOf(s.value, "") != ""
	}
	if strings.HasPrefix(s.name, "LOGGING_LEVEL_") {
		return nil, false // the rest of the name is a package, such as org.springframework.web.server
	}
	hosts = strings.Split(s.value, ",")
	isHostName := hostName().MatchString(s.name) || strings.Contains(hosts[0], ".") // NODE=primary names no host
	if m := anyHostName().FindStringSubmatch(s.name); m != nil && isHostName && plainHost().MatchString(hosts[0]) && !isBoolean(s.value) {
		return hosts, p.partsOf(m[1]).isDatabase() || brokerName().MatchString(s.name)
	}
	return nil, false
}

// inURL matches the host of a URL that Locate does not read: one in a JSON list, one of Oracle, or one without a usual port, as mongodb+srv.
var inURL = text.Regexp(`(?:(?:^|["'])[\w+:.-]+://(?:[^"]*@)?|^jdbc:oracle:.*@(?://|\(.*?(?i:host) *= *)?)([\w.-]+)`)

// isAddress tells HOST:PORT from an image such as postgres:16, a time, and a login.
func isAddress(s setting, at realdata.Database) bool {
	if strings.Contains(s.value, "://") || at.Product != "" {
		return true
	}
	if at.Host == "localhost" || strings.ContainsAny(at.Host, ".:") {
		return true
	}
	return anyHostName().MatchString(s.name)
}

func isBoolean(value string) bool {
	_, err := strconv.ParseBool(value)
	return err == nil
}

// checkHosts looks for a server that may be one of production. In the environment, which has proxies and registries, it looks only for
// databases and brokers. A variable of envFile counts even if the environment hides it, because some programs prefer their file.
// It reports whether a sweep may pass envFile on. Another broker does no harm there, because the sweep replaces it.
func (p *Project) checkHosts(envFile string) (isSafe bool) {
	var found []string
	isSafe = true
	for _, s := range p.settings {
		hosts, isData := p.hostsIn(s)
		i := slices.IndexFunc(hosts, func(host string) bool { return !realdata.IsLocal(host) })
		switch {
		case i < 0, s.source == inEnvironment && !isData:
		case p.Program.Confine && brokerIn(s) != "": // the run's broker replaces it
		case s.source != envFile && p.settings.get(s.name) != s: // Spring always prefers a variable, and --env-file is there to replace .env
		default:
			found = append(found, fmt.Sprintf("%s names %s", s, strconv.Quote(hosts[i])))
			if s.isProperty && brokerIn(s) == "" { // a sweep does not read Spring's files
				p.unseenHost = cmp.Or(p.unseenHost, found[len(found)-1])
			}
			isSafe = isSafe && (s.source != envFile || brokerIn(s) != "")
		}
	}
	if found != nil {
		p.keepOut(text.JoinSome(found, maxListed, "other setting") + ". Another host may be production. " +
			"Put test servers on this machine into a file, remove " + FileName + ", and give that file to init with --env-file")
	}
	return isSafe
}

const maxListed = 5

// GuardUsualBroker adds an obstacle if a program that is not confined may have the address of a running broker in its code.
func (p *Project) GuardUsualBroker(address string) {
	if p.broker != "" || p.Obstacles != nil {
		return
	}
	if conn, err := net.DialTimeout("tcp", address, greetingTime); err == nil {
		conn.Close()
		p.Obstacles = append(p.Obstacles, "a server listens at "+address+", and no setting names a broker. If that address is in the code, the program would consume the records there. "+
			"Stop that server, or else remove "+FileName+" and run init with --confine=false")
	}
}

// findLocalServers lets a confined program reach the stubs and registries on loopback that its settings name.
func (p *Project) findLocalServers() {
	var seen []string
	for _, s := range p.unused() {
		at, ok := p.localServerIn(s)
		address := net.JoinHostPort(at.Host, at.Port)
		if !ok || slices.Contains(seen, address) || len(seen) == maxLocalServers {
			continue
		}
		seen = append(seen, address)
		if !strings.HasPrefix(s.value, "http") { // STORE=localhost:7000 may be anything
			ip, _ := netip.ParseAddrPort(strings.Replace(address, "localhost", "127.0.0.1", 1))
			product, isFree := otherserver.Probe(context.Background(), ip)
			if isFree {
				p.suggest("may-connect", address, "if "+s.String()+" names neither a database nor a broker; nothing listens there now")
				continue
			}
			if product != "" && product != otherserver.HTTPProduct {
				p.keepOut(s.String() + " names " + product + " at " + address + ": give the program the run's own with dependency and env")
				continue
			}
		}
		p.Program.MayConnect = append(p.Program.MayConnect, address)
		p.choose("may-connect", address, s.String()+" names this server; each run repeats its calls")
	}
}

// maxLocalServers is the number of addresses that findLocalServers looks at.
const maxLocalServers = 50

var (
	// relayName matches the settings of servers that lead to other servers.
	relayName   = text.Regexp(`(?i)_PROXY$|^DOCKER_HOST$`)
	otherBroker = text.Regexp(`(?i)amqp|rabbit|mqtt|nats|pulsar|stomp`)
)

// localServerIn returns the server on loopback that a setting names, unless its text shows a database or a broker.
func (p *Project) localServerIn(s setting) (at realdata.Database, ok bool) {
	at, ok = realdata.Locate(s.value)
	if m := hostName().FindStringSubmatch(s.name); m != nil && !ok {
		at, ok = realdata.Locate(net.JoinHostPort(s.value, p.partsOf(m[1]).port.value))
	}
	ip, _ := netip.ParseAddr(at.Host)
	port, err := strconv.ParseUint(at.Port, 10, 16)
	switch {
	case !ok, err != nil, port == 0:
	case at.Host != "localhost" && !ip.IsLoopback():
	case at.Product != "", realdata.SchemeOf(s.name, "") != "": // ELASTICSEARCH_URL=http://localhost:9201
	case brokerPort().MatchString(at.Port), otherBroker().MatchString(s.name + " " + s.value):
	case relayName().MatchString(s.name):
	default:
		return at, true
	}
	return at, false
}
