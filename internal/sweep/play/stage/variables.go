package stage

import (
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/fencepostmq/fencepost/internal/ports"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/text"
)

// placeholder matches {name}, and the shell's own ${name}, which stays as it is.
var placeholder = text.Regexp(`\$?\{[A-Za-z_][A-Za-z0-9_.:-]{0,127}\}`)

// Variables are the placeholders and the environment of the commands of a run. Instance 0 stands for the commands that are not the program.
type Variables struct {
	status       *Status
	config       *Config
	dir          string
	kafka        *Kafka
	dependencies []Dependency
	portsMu      sync.Mutex        // is held to change ports, and by other goroutines to read them
	ports        map[string]int    // by the placeholder; with its instance, unless it belongs to the run
	announced    map[string]string // the placeholders of servers, until those have a proxy
}

// announceServers gives Setup the URLs that have placeholders. Their proxies start later, because Setup may start the servers.
func (v *Variables) announceServers() {
	v.announced = map[string]string{}
	for _, server := range v.config.Servers {
		if spec := server.Spec(); spec.BelongsToRun() {
			spec.URL = v.Expand(spec.URL, 0)
			maps.Copy(v.announced, spec.Vars())
		}
	}
}

// value returns the value of a placeholder, and reports whether there is one with this name.
func (v *Variables) value(name string, instance int) (string, bool) {
	switch {
	case !v.config.Managed:
		return "", false
	case name == "dir":
		return v.dir, true
	case name == "run":
		return v.config.Name, true
	case name == "instance":
		return strconv.Itoa(copyOf(instance)), v.config.NumbersInstances
	case portName().MatchString(name):
		return strconv.Itoa(v.port(name, instance)), true
	}
	for _, d := range v.dependencies {
		if value, ok := d.Placeholders(instance)[name]; ok {
			return value, true
		}
	}
	value, ok := v.announced[name]
	return value, ok
}

// portName matches port and port:NAME. A name begins with a letter, because {port:8080} is an object in JavaScript and jq.
var portName = text.Regexp(`^port(:[A-Za-z].*)?$`)

// maxPorts is the number of ports that the commands of a run may name.
const maxPorts = 100

// port returns a port of the run. All processes share it. A second instance has its own for a name, unless Setup or a dependency mentions that.
func (v *Variables) port(name string, instance int) int {
	shared := name == "port" || strings.Contains(v.config.Setup, "{"+name+"}")
	for _, server := range v.config.Servers {
		shared = shared || strings.Contains(server.Spec().URL, "{"+name+"}")
	}
	if v.config.isForOthers("{" + name + "}") {
		instance = trace.ReaderInstance
	}
	if !shared {
		name += "/" + strconv.Itoa(copyOf(instance))
	}
	if _, ok := v.ports[name]; !ok && len(v.ports) == maxPorts {
		v.status.Fail(fmt.Errorf("more than %d named ports", maxPorts))
	} else if !ok {
		port, err := ports.Take()
		v.status.Fail(err)
		v.portsMu.Lock()
		v.ports[name] = port
		v.portsMu.Unlock()
	}
	return v.ports[name]
}

// isForOthers reports whether a placeholder may be how a second instance reaches another process.
func (c *Config) isForOthers(placeholder string) bool {
	has := func(s string) bool { return strings.Contains(s, placeholder) }
	isOthers := func(m spec.Member) bool { return m.Name != c.Target && slices.ContainsFunc(m.Args, has) }
	isOwn := func(m spec.Member) bool { return m.Name == c.Target && slices.ContainsFunc(m.Args, has) }
	return c.SharesPorts && (!slices.ContainsFunc(c.Members, isOwn) || slices.ContainsFunc(c.Members, isOthers))
}

// Expand replaces the placeholders in a text.
func (v *Variables) Expand(text string, instance int) string {
	return expand(text, func(name string) (string, bool) { return v.value(name, instance) }, func(_, value string) string { return value })
}

// expand replaces each placeholder that has a value with the result of write, which also gets the text before the placeholder.
func expand(text string, value func(name string) (string, bool), write func(before, value string) string) string {
	var out strings.Builder
	done := 0
	for _, at := range placeholder().FindAllStringIndex(text, -1) {
		if text[at[0]] == '$' {
			continue
		}
		v, ok := value(text[at[0]+1 : at[1]-1])
		if !ok {
			continue
		}
		out.WriteString(text[done:at[0]] + write(text[:at[0]], v))
		done = at[1]
	}
	return out.String() + text[done:]
}

// Env returns the environment variables of an instance. Those of the user come last, and so replace the others.
func (v *Variables) Env(instance int) (env []string) {
	for _, server := range v.config.Servers {
		if url, ok := v.announced[server.Spec().Name]; ok {
			env = append(env, server.Spec().Name+"="+url)
		}
	}
	for _, d := range v.dependencies {
		env = append(env, d.Env(instance)...)
	}
	if v.config.Managed {
		env = append(env, "FENCEPOST_DIR="+v.dir, fmt.Sprint("FENCEPOST_PORT=", v.port("port", 0)), fmt.Sprint("FENCEPOST_INSTANCE=", copyOf(instance)))
	}
	for _, entry := range v.config.Env {
		env = append(env, v.Expand(entry, instance))
	}
	env = withSpring(env, v.kafka.bootstrap(instance))
	ofRun := env // the file may have thousands of variables, and has each only once
	for _, entry := range v.config.FileEnv {
		if name, _, _ := strings.Cut(entry, "="); !sets(ofRun, name) {
			env = append(env, entry)
		}
	}
	return v.protect(env, instance)
}

// valuesOf returns the variables of a command that gets some entries beside those of this process.
func valuesOf(env []string) map[string]string {
	values := map[string]string{}
	for _, entry := range slices.Concat(os.Environ(), env) {
		name, value, _ := strings.Cut(entry, "=")
		values[name] = value
	}
	return values
}

// nameOf returns an address with the placeholder of its port, if it has one, because that is the same in every run.
func (v *Variables) nameOf(address netip.AddrPort) string {
	for name, port := range v.ports {
		if name, _, _ = strings.Cut(name, "/"); port == int(address.Port()) && address.Addr().IsLoopback() {
			return net.JoinHostPort(address.Addr().String(), "{"+name+"}")
		}
	}
	return address.String()
}

// HasFiles reports whether anything is stored in {dir}.
func (v *Variables) HasFiles() bool {
	entries, _ := os.ReadDir(v.dir) // a run without that folder has none
	return len(entries) > 0
}
