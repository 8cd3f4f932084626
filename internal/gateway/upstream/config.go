// Package upstream connects to a real Kafka cluster with the settings of a properties file, as Kafka clients have
// them. It knows nothing of the clients of fencepost.
package upstream

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"unicode"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/twmb/franz-go/pkg/sasl"
)

// A Config says how to connect to a cluster.
type Config struct {
	Seeds []string       // the addresses, HOST:PORT, at which to ask for the brokers
	TLS   *tls.Config    // nil without TLS
	SASL  sasl.Mechanism // fencepost's own credentials, nil without SASL

	// Unused is not nil if there is a properties file, and none of its settings is one of fencepost's.
	Unused *Problem

	credentialsHint string // what to try if the broker rejects the credentials, or ""

	// Dialer replaces TCP, for tests in virtual time.
	Dialer func(ctx context.Context, network, address string) (net.Conn, error)
}

// Read reads the properties in a file, "" for none. The seeds, HOST:PORT,HOST:PORT, override those in the file.
func Read(file, seeds string) (*Config, error) {
	c := new(Config)
	if file != "" {
		data, err := text.ReadFile(file, maxFileSize)
		if err != nil {
			return nil, err
		}
		if c, err = Parse(file, data); err != nil {
			return nil, err
		}
	}
	setting := file + ": bootstrap.servers: "
	if seeds != "" {
		c.Seeds, setting = splitAddresses(seeds), ""
	}
	for i, s := range c.Seeds {
		if seeds == "" && !strings.Contains(s, ":") { // as in librdkafka
			c.Seeds[i] += ":9092"
		}
		if !isAddress(c.Seeds[i]) {
			return nil, fmt.Errorf("%sinvalid upstream address %q: want HOST:PORT, such as kafka-1:9092", setting, withoutSecrets(s))
		}
	}
	if len(c.Seeds) == 0 {
		return nil, errors.New("no upstream address: want HOST:PORT, or bootstrap.servers in the properties file")
	}
	return c, nil
}

// scheme is the name of a protocol or a listener before an address. Kafka's clients ignore it, too.
var scheme = text.Regexp(`^[\w%.-]*://`)

// splitAddresses splits at commas, and at spaces as librdkafka does.
func splitAddresses(list string) (all []string) {
	for a := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ',' || unicode.IsSpace(r) }) {
		all = append(all, scheme().ReplaceAllString(a, ""))
	}
	return all
}

func isAddress(address string) bool {
	host, port, err := net.SplitHostPort(address)
	_, notNumber := strconv.ParseUint(port, 10, 16)
	return err == nil && notNumber == nil && host != "" && !strings.ContainsAny(host, `/=@"'`)
}

// withoutSecrets returns an address without USER:PASSWORD@, and without the value of a setting that follows in its line.
func withoutSecrets(address string) string {
	if i := strings.LastIndex(address, "@"); i >= 0 {
		address = "..." + address[i:]
	}
	if name, _, found := strings.Cut(address, "="); found {
		return name + "=..."
	}
	if host, port, found := strings.Cut(address, ":"); found && strings.ContainsFunc(port, unicode.IsLetter) {
		return host + ":..."
	}
	return address
}
