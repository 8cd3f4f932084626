package project

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/guard/realdata"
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
// databases and brokers. A variable of the dotenv file counts even if the environment hides it, because some programs prefer their file.
// It reports whether a sweep may pass that file on. Another broker does no harm there, because the sweep replaces it.
func (p *Project) checkHosts() (isSafe bool) {
	var found []string
	isSafe = true
	for _, s := range p.settings.all {
		hosts, isData := p.hostsIn(s)
		i := slices.IndexFunc(hosts, func(host string) bool { return !realdata.IsLocal(host) })
		switch {
		case i < 0, s.source == inEnvironment && !isData:
		case p.Program.Confine && brokerIn(s) != "": // the run's broker replaces it
		case s.source != p.envFile && p.settings.get(s.name) != s: // Spring always prefers a variable, and --env-file is there to replace .env
		case p.compose.At(hosts[i]) != nil && p.isBroker(s):
		case p.compose.At(hosts[i]) != nil:
			if p.settings.get(s.name) == s {
				p.keepOut(fmt.Sprintf("%s names the service %s, for which no port on loopback was found. If the program needs it, publish one under ports in %s",
					s, p.compose.At(hosts[i]).Name, p.compose.Paths[0]))
			}
		default:
			found = append(found, fmt.Sprintf("%s names %s", s, strconv.Quote(hosts[i])))
			if s.isProperty && brokerIn(s) == "" { // a sweep does not read Spring's files
				p.unseenHost = cmp.Or(p.unseenHost, found[len(found)-1])
			}
			isSafe = isSafe && (!p.isInEnvFile(s) || brokerIn(s) != "")
		}
	}
	if found != nil {
		p.keepOut(text.JoinSome(found, maxListed, "other setting") + ". Another host may be production. " +
			"Put test servers on this machine into a file, remove " + FileName + ", and give that file to init with --env-file")
	}
	return isSafe
}

const maxListed = 5

func listens(address string) bool {
	conn, err := net.DialTimeout("tcp", address, greetingTime)
	if err == nil {
		conn.Close()
	}
	return err == nil
}
