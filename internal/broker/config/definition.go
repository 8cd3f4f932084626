package config

//lint:file-ignore ST1005 The error texts are those of Apache Kafka.

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A definition describes one config.
type definition struct {
	name            string
	kind            kmsg.ConfigType
	value           string                    // default
	brokerName      string                    // the broker's config that sets the default, or ""
	noBrokerDefault bool                      // the broker's config is null unless it is set
	readOnly        bool                      // cannot be changed while the broker runs
	check           func(value string) string // returns the error in a value or in an element of a list, or ""
	doc             string
}

// Short names for the tables of definitions.
const (
	boolean = kmsg.ConfigTypeBoolean
	text    = kmsg.ConfigTypeString
	integer = kmsg.ConfigTypeInt
	short   = kmsg.ConfigTypeShort
	long    = kmsg.ConfigTypeLong
	double  = kmsg.ConfigTypeDouble
	list    = kmsg.ConfigTypeList

	maxLong = "9223372036854775807" // Kafka's value for "no limit"
)

// A table has the definitions for one type of resource.
type table struct {
	resource string // for error messages
	byName   map[string]*definition
	sorted   []*definition
}

var definitions = map[kmsg.ConfigResourceType]table{
	kmsg.ConfigResourceTypeTopic:       newTable("topic", topicDefinitions),
	kmsg.ConfigResourceTypeGroupConfig: newTable("group", groupDefinitions),
	kmsg.ConfigResourceTypeBroker:      newTable("broker", allBrokerDefinitions()),
}

func newTable(resource string, all []definition) table {
	t := table{resource: resource, byName: make(map[string]*definition, len(all))}
	for i := range all {
		t.byName[all[i].name] = &all[i]
	}
	for _, name := range slices.Sorted(maps.Keys(t.byName)) {
		t.sorted = append(t.sorted, t.byName[name])
	}
	return t
}

// parse returns a value in the form that DescribeConfigs shows. The errors are those of Kafka's
// ConfigException.
func (d *definition) parse(raw string) (string, error) {
	value, problem := d.normalize(strings.TrimSpace(raw))
	if problem == "" && d.check != nil {
		elements := []string{value}
		if d.kind == list {
			elements = splitList(value)
		}
		for _, raw = range elements {
			if problem = d.check(raw); problem != "" {
				break
			}
		}
	}
	if problem != "" {
		return "", fmt.Errorf("Invalid value %s for configuration %s: %s", raw, d.name, problem)
	}
	return value, nil
}

// normalize checks the type of a value, and returns it as DescribeConfigs shows it. problem is Kafka's error text.
func (d *definition) normalize(s string) (value, problem string) {
	switch d.kind {
	case boolean:
		if s = strings.ToLower(s); s != "true" && s != "false" {
			problem = "Expected value to be either true or false"
		}
	case short, integer, long:
		bits := map[kmsg.ConfigType]int{short: 16, integer: 32, long: 64}[d.kind]
		n, err := strconv.ParseInt(s, 10, bits)
		if err != nil {
			problem = "Not a number of type " + d.kind.String()
		}
		s = strconv.FormatInt(n, 10)
	case double:
		f, err := strconv.ParseFloat(s, 64)
		if err != nil {
			problem = "Not a number of type DOUBLE"
		}
		if s = strconv.FormatFloat(f, 'f', -1, 64); !strings.Contains(s, ".") {
			s += ".0"
		}
	case list:
		s = strings.Join(splitList(s), ",")
	}
	return s, problem
}

// splitList returns the elements of a list without duplicates.
func splitList(s string) (elements []string) {
	for element := range strings.SplitSeq(s, ",") {
		if element = strings.TrimSpace(element); element != "" && !slices.Contains(elements, element) {
			elements = append(elements, element)
		}
	}
	return elements
}

// atLeast and the following functions return a check for a definition.
func atLeast(low float64) func(string) string {
	return func(value string) string {
		if toFloat(value) < low {
			return fmt.Sprintf("Value must be at least %v", int(low))
		}
		return ""
	}
}

func between(low, high float64) func(string) string {
	return func(value string) string {
		if toFloat(value) > high {
			return fmt.Sprintf("Value must be no more than %v", int(high))
		}
		return atLeast(low)(value)
	}
}

func toFloat(value string) float64 {
	f, _ := strconv.ParseFloat(value, 64) // normalize has parsed it before
	return f
}

func oneOf(allowed ...string) func(string) string {
	return func(value string) string {
		if !slices.Contains(allowed, value) {
			return "String must be one of: " + strings.Join(allowed, ", ")
		}
		return ""
	}
}
