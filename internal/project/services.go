package project

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"os"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/dotenv"
	"github.com/fencepostmq/fencepost/internal/project/compose"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/address"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/realdata"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file turns the hosts of a compose file into the ports that their services publish.

// readCompose reads the compose file, and finds the program's service. A file that the user has not asked for may be invalid.
func (p *Project) readCompose(ctx context.Context) (err error) {
	o := p.options
	if p.compose, err = compose.Read(ctx, o.ComposeFiles, o.EnvFile); err != nil {
		if len(o.ComposeFiles) > 0 || o.ComposeService != "" {
			return err
		}
		p.Unread = append(p.Unread, err.Error())
	}
	if o.ComposeService != "" {
		p.service = cmp.Or(p.compose.Named(o.ComposeService), p.compose.At(o.ComposeService))
		if p.service == nil {
			return fmt.Errorf("invalid --compose-service %q: want %s", o.ComposeService, cmp.Or(namesOf(p.compose.Services), "a compose file, see --compose-file"))
		}
		p.compose.UseLinksOf(p.service)
		return nil
	}
	fitting := p.compose.Fitting(o.Command)
	if len(fitting) > 0 && !p.learned.needsService && p.hasSettingsForHost() {
		p.hasSkippedService = true
		return nil
	}
	differs := func(s *compose.Service) bool { return !maps.Equal(s.Variables, fitting[0].Variables) }
	if slices.ContainsFunc(fitting, differs) {
		p.Unread = append(p.Unread, fmt.Sprintf("the variables in %s, because the program may be the service %s. Choose one:\n%s",
			p.compose.Paths[0], namesOf(fitting), o.again("--compose-service", "NAME")))
	} else if len(fitting) > 0 {
		p.service = fitting[0]
		p.compose.UseLinksOf(p.service)
	}
	return nil
}

// hasSettingsForHost reports whether the command, the shell or the dotenv file has a database or a broker on this machine. Then they are for
// a program outside a container, and may be all that this needs.
func (p *Project) hasSettingsForHost() bool {
	alone := Project{settings: settingsOfShell(p.options.Command)}
	if info, err := os.Stat(p.envFile); err == nil && info.Mode().IsRegular() { // a pipe can be read only once
		_ = alone.readFile(p.envFile, false, dotenv.Read) // readSettings returns that error
	}
	return slices.ContainsFunc(alone.settings.all, func(s setting) bool {
		hosts, isData := alone.hostsIn(s)
		return isData && realdata.IsLocal(hosts[0])
	})
}

func namesOf(services []*compose.Service) string {
	var names []string
	for _, s := range services {
		names = append(names, s.Name)
	}
	return text.JoinOr(names)
}

// serviceSource is the source of the settings of the program's service, which must not be nil.
func (p *Project) serviceSource() string {
	return "the service " + p.service.Name + " of " + p.compose.Paths[0]
}

// moveHosts points the settings at the ports that the compose file publishes, because the program runs outside its network.
// For example, with ports: ["6000:5432"], postgres://db/shop becomes postgres://127.0.0.1:6000/shop.
// host.docker.internal and a path in the container, such as /run/secrets/db, stay as they are. The user has to set those in the shell.
func (p *Project) moveHosts() {
	// The settings change only at the end, because two hosts may share one DB_PORT.
	replacements := map[setting]setting{}
	var addedPorts settings
	for _, s := range p.settings.all {
		oldHost := p.onlyHostIn(s)
		service := p.compose.At(oldHost)
		if service == nil {
			continue
		}
		if p.isBroker(s) {
			continue // the run's broker replaces it
		}
		portSetting := p.portBeside(s)
		containerPort := cmp.Or(portSetting.value, portIn(s, service))
		published, isPublished := service.Published[containerPort]
		if !isPublished {
			continue // checkHosts tells the user
		}
		host, port, _ := net.SplitHostPort(published)
		replacements[s] = s.movedTo(withAddress(s.value, oldHost, host, port), service.Name)

		if portSetting.name != "" { // DB_HOST=db with DB_PORT=5432
			replacements[portSetting] = portSetting.movedTo(port, service.Name)
			continue
		}
		if m := hostName().FindStringSubmatch(s.name); m != nil && s.value == oldHost { // DB_HOST=db alone needs a new DB_PORT
			name := m[1] + "PORT"
			addedPorts = append(addedPorts, setting{name: name, key: name, value: port, source: p.compose.Paths[0], service: service.Name})
		}
	}
	for i, s := range p.settings.all {
		if moved, ok := replacements[s]; ok {
			p.settings.all[i] = moved
		}
	}
	p.settings.append(addedPorts...)
}

// onlyHostIn returns the host that a setting names, or "" if it names none or several.
func (p *Project) onlyHostIn(s setting) string {
	hosts, _ := p.hostsIn(s)
	switch len(hosts) {
	case 0: // hostsIn cannot tell CACHE=cache:11211 from an image with its tag
		host, _, _ := net.SplitHostPort(s.value)
		return host
	case 1:
		return hosts[0]
	}
	return ""
}

func (s setting) movedTo(value, service string) setting {
	s.written, s.value, s.service = s.value, value, service
	return s
}

// portBeside returns DB_PORT for DB_HOST=db, or the zero value.
func (p *Project) portBeside(s setting) setting {
	if m := hostName().FindStringSubmatch(s.name); m != nil && plainHost().MatchString(s.value) {
		return p.partsOf(m[1]).port
	}
	return setting{}
}

// isBroker reports whether a setting has the address of Kafka, or its host.
func (p *Project) isBroker(s setting) bool {
	return brokerIn(s) != "" || brokerPort().MatchString(p.portBeside(s).value)
}

// portIn returns the port that a setting names. A host alone stands for the only port of its service.
func portIn(s setting, service *compose.Service) string {
	if at, ok := realdata.Locate(s.value); ok {
		return at.Port
	}
	if hostName().MatchString(s.name) && len(service.Published) == 1 && plainHost().MatchString(s.value) {
		return slices.Collect(maps.Keys(service.Published))[0]
	}
	return ""
}

// withAddress replaces the server in a host, HOST:PORT, a URL, or libpq's list of settings.
func withAddress(value, oldHost, host, port string) string {
	if value == oldHost {
		return host
	}
	return address.Split(address.FromKeywords(value)).At(host, port).String()
}

// keepOutServices names the servers of the compose file that get no copy.
func (p *Project) keepOutServices() {
	for _, s := range p.unused() {
		if s.service == "" {
			continue
		}
		p.isUsed[s.name] = true
		if at, ok := p.localServerIn(s); ok && !slices.Contains(p.options.MayConnect, net.JoinHostPort(at.Host, at.Port)) {
			p.keepOutLocal(s, at)
		}
	}
}

// checkServices adds an obstacle if the service of a database is down.
func (p *Project) checkServices() {
	var down []string
	for _, db := range p.databases {
		if service, _ := p.compose.Behind(db.Port); service != nil && !strings.HasPrefix(db.Host, "/") && !listens(net.JoinHostPort(db.Host, db.Port)) {
			down = text.AppendNew(down, service.Name)
		}
	}
	if down != nil {
		p.Obstacles = append(p.Obstacles, fmt.Sprintf("nothing listens at the port of %s. Start that, and begin again:\n%s\n%s",
			text.JoinAnd(down), p.compose.Command(append([]string{"up", "-d", "--wait"}, down...)...), p.options.again()))
	}
}

// ownBroker returns the address at which the user reaches the project's Kafka.
func (p *Project) ownBroker() string {
	host, port, _ := net.SplitHostPort(p.broker)
	service := p.compose.At(host)
	if service == nil {
		return cmp.Or(p.Program.Listen, p.broker, "localhost:9092")
	}
	for _, inner := range slices.Sorted(maps.Keys(service.Published)) {
		if inner != port && brokerPort().MatchString(inner) { // the listener for containers advertises a name that only they know
			return service.Published[inner]
		}
	}
	return cmp.Or(service.Published[port], "localhost:9092")
}
