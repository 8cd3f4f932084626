package config

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	texts "github.com/fencepostmq/fencepost/internal/text"
)

// This file reads the settings that a test has written for an embedded Kafka.

// ServerProperties are settings of Kafka's server.properties, sorted by what Fencepost does with them.
type ServerProperties struct {
	Effective []string // as NAME=VALUE
	Listen    []string // as ADDR or ADDR=ADVERTISED
	Ports     []int    // one for each broker, if Listen is empty and the settings have several
	Unknown   []string // names that Kafka ignores, too

	InitialDelay time.Duration // for which an empty group waits for more members
}

const initialDelayName = "group.initial.rebalance.delay.ms"

// minInitialDelay is about as long as an embedded Kafka takes for a first rebalance. Tests rely on that: without it, the first
// of two consumers that start together would get all partitions.
const minInitialDelay = 100 * time.Millisecond

// ofRealCluster matches the settings that no client can miss. A pattern that ends with a dot also matches what Kafka adds in later
// releases, so the names that it matches are saved in testdata.
var ofRealCluster = texts.Regexp(`^(` + strings.Join([]string{
	// Threads, buffers, timers and metrics.
	`[\w.]*(threads[\w.]*|\.purgatory\.[\w.]+|\.(check|cleanup)\.interval\.ms)=`,
	`(socket\.(connection|listen|receive|send)|queued|metrics|kafka\.metrics\.polling)\.`,
	`server\.max\.startup\.time\.ms=`,
	// How the coordinators store their state.
	`[\w.]*(replication\.factor|\.min\.isr)=`,
	`(offsets\.topic|transaction\.state\.log|share\.coordinator|group\.coordinator\.(append|cached))\.`,
	// Controllers and replicas.
	`(controller|controlled\.shutdown|zookeeper|(internal\.)?metadata|replication|inter\.broker|leader\.imbalance)\.`,
	`(broker\.(heartbeat|session|id\.generation)|replica\.(fetch|high|lag|socket))\.`,
	`(process\.roles|num\.replica\.fetchers|auto\.leader\.rebalance\.enable|control\.plane\.listener\.name)=`,
	// Disks.
	`log\.(dirs?=|(flush|index|roll|segment)\.|preallocate=|cleaner\.(enable=|dedupe\.|io\.))`,
	// It bounds a group config that Fencepost rejects.
	`group\.streams\.min\.task\.offset\.interval\.ms=`,

	// These values ask for what Fencepost does anyway.
	`(delete\.topic\.enable|group\.share\.enable|group\.coordinator\.new\.enable)=(?i:true)$`,
	`unstable\.`, // turns on previews, such as share groups in Kafka 4.0
	`group\.streams\.initial\.rebalance\.delay\.ms=0$`,
	`(kafka\.metrics\.reporters|replica\.selector\.class)=$`,
	// All brokers have the same rack, so this selector chooses the leader.
	`replica\.selector\.class=org\.apache\.kafka\.common\.replica\.RackAwareReplicaSelector$`,
}, "|") + `)`)

// listenerNames are the settings that choose the addresses.
var listenerNames = []string{"listeners", "advertised.listeners", "listener.security.protocol.map", "controller.listener.names", "port"}

// ParseServerProperties sorts settings of the form NAME=VALUE. The last one for a name counts.
// It returns an error for those that would change what a client of Kafka sees, and that have no effect in Fencepost.
func ParseServerProperties(settings []string) (ServerProperties, error) {
	values := map[string]string{}
	for _, setting := range settings {
		name, value, ok := cutSetting(setting)
		if !ok {
			return ServerProperties{}, CheckSetting(setting)
		}
		values[name] = value
	}
	var p ServerProperties
	var unserved []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		switch setting := name + "=" + values[name]; {
		case effectiveDefinition(name) != nil:
			p.Effective = append(p.Effective, setting)
		case name == initialDelayName, slices.Contains(listenerNames, name):
		case CheckSetting(setting) != nil:
			p.Unknown = append(p.Unknown, name)
		case !ofRealCluster().MatchString(setting):
			unserved = append(unserved, name)
		}
	}
	if unserved != nil {
		return p, fmt.Errorf("cannot serve %s: remove that setting, or keep Kafka for this test; see fencepost docs apis#configs", texts.Printable(texts.JoinAnd(unserved)))
	}
	millis, err := strconv.ParseUint(cmp.Or(values[initialDelayName], "0"), 10, 31)
	if err != nil {
		return p, fmt.Errorf("invalid %s %.40q: want a number of milliseconds", initialDelayName, values[initialDelayName])
	}
	p.InitialDelay = max(minInitialDelay, time.Duration(millis)*time.Millisecond)
	err = p.readAddresses(values)
	return p, err
}

// readAddresses sets Listen or Ports. As in Kafka, listeners takes precedence over port.
func (p *ServerProperties) readAddresses(values map[string]string) error {
	ports, err := parsePorts(values["port"])
	if err != nil {
		return err
	}
	listeners := values["listeners"]
	if listeners == "" && len(ports) == 1 {
		listeners = "PLAINTEXT://127.0.0.1:" + strconv.Itoa(ports[0])
	}
	if listeners == "" && values["advertised.listeners"] != "" {
		return errors.New("cannot serve advertised.listeners without listeners or a single port")
	}
	if listeners == "" {
		p.Ports = ports
		return nil
	}
	for _, listener := range splitList(listeners) {
		name, address, err := parseListener("listeners", listener)
		if err != nil {
			return err
		}
		if isOfController(name, values) {
			continue
		}
		if protocol := protocolOf(name, values); protocol != "PLAINTEXT" {
			return fmt.Errorf("cannot serve listeners with the protocol %.40q: want PLAINTEXT; see fencepost docs security", protocol)
		}
		advertised, err := advertisedFor(name, values)
		if err != nil {
			return err
		}
		p.Listen = append(p.Listen, address+advertised)
	}
	return nil
}

func parsePorts(list string) (ports []int, _ error) {
	for digits := range strings.FieldsSeq(strings.ReplaceAll(list, ",", " ")) {
		n, err := strconv.ParseUint(digits, 10, 16)
		if err != nil {
			return nil, fmt.Errorf("invalid port %.40q: want a number from 0 to 65535", digits)
		}
		ports = append(ports, int(n))
	}
	return ports, nil
}

// parseListener reads NAME://HOST:PORT. The names of listeners are not case-sensitive.
func parseListener(setting, listener string) (name, address string, _ error) {
	name, address, _ = strings.Cut(listener, "://")
	if _, _, err := net.SplitHostPort(address); err != nil {
		return "", "", fmt.Errorf("invalid %s %.200q: want NAME://HOST:PORT, such as PLAINTEXT://localhost:9092", setting, listener)
	}
	return strings.ToUpper(name), address, nil
}

func isOfController(listener string, values map[string]string) bool {
	return listener == "CONTROLLER" || slices.Contains(splitList(strings.ToUpper(values["controller.listener.names"])), listener)
}

func protocolOf(listener string, values map[string]string) string {
	for _, pair := range splitList(strings.ToUpper(values["listener.security.protocol.map"])) {
		if protocol, ok := strings.CutPrefix(pair, listener+":"); ok {
			return protocol
		}
	}
	if listener == "EXTERNAL" {
		return "PLAINTEXT" // Kafka's embedded cluster defines that name
	}
	return listener
}

// advertisedFor returns =HOST:PORT, or "" if clients get the address at which they have connected.
func advertisedFor(listener string, values map[string]string) (string, error) {
	for _, advertised := range splitList(values["advertised.listeners"]) {
		name, address, err := parseListener("advertised.listeners", advertised)
		if err != nil {
			return "", err
		}
		isWhole := !strings.HasPrefix(address, ":") && !strings.HasSuffix(address, ":0")
		if name == listener && isWhole {
			return "=" + address, nil
		}
	}
	return "", nil
}
