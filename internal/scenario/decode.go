package scenario

import (
	"errors"
	"fmt"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict/identity"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"
)

// Parse parses the content of a file. The name is for errors, such as
//
//	chaos.yaml:3:9: unexpected "exactly-onse": want exactly-once or nothing; did you mean "exactly-once"?
//
// Without a name, errors begin with the line, and if there is only one, with the problem.
func Parse(name string, data []byte) (*Scenario, error) {
	if name != "" {
		name += ":"
	}
	d := &decoder{prefix: name, anchors: make(map[string]ast.Node)}
	var s *Scenario
	for _, doc := range d.documents(data) {
		switch {
		case doc.Body == nil || doc.Body.Type() == ast.CommentType:
		case s != nil:
			d.errorAt(start(doc.Body), "a second document: want one scenario in a file")
		default:
			s = d.scenario(doc.Body)
		}
	}
	if s == nil {
		s = new(Scenario)
	}
	if len(d.errs) > 0 {
		d.explainSpaces()
		return nil, errors.Join(d.errs...)
	}
	return s, nil
}

// A decoder decodes the YAML nodes of a file and collects errors.
type decoder struct {
	prefix  string // of errors, such as chaos.yaml:
	source  string
	oneLine bool // as programs write JSON; then errors have no position
	anchors map[string]ast.Node
	errs    []error
}

func (d *decoder) errorAt(t *token.Token, problem string) {
	if len(d.errs) > maxErrors {
		return
	} else if len(d.errs) == maxErrors {
		problem = "there are more errors from here on"
	}
	if problem = text.Printable(problem); d.oneLine {
		d.errs = append(d.errs, errors.New(problem))
		return
	}
	d.errs = append(d.errs, fmt.Errorf("%s%d:%d: %s", d.prefix, t.Position.Line, t.Position.Column, problem))
}

// unexpected adds an error about a node. want says what would be right there.
func (d *decoder) unexpected(n ast.Node, want, suggestion string) {
	what := strings.ToLower(n.Type().YAMLName())
	if text, ok := scalar(n); ok {
		what = fmt.Sprintf("%.200q", text)
	}
	d.errorAt(start(n), "unexpected "+what+": want "+want+didYouMean(suggestion))
}

func didYouMean(suggestion string) string {
	if suggestion == "" {
		return ""
	}
	return fmt.Sprintf("; did you mean %q?", suggestion)
}

// start returns the first token of a node. GetToken is not enough, because for a mapping it returns
// the colon after the first key.
func start(n ast.Node) *token.Token {
	if m, ok := n.(*ast.MappingNode); ok && !m.IsFlowStyle && len(m.Values) > 0 {
		return m.Values[0].Key.GetToken()
	}
	return n.GetToken()
}

// scalar returns the text of a node that is neither a list nor a mapping.
func scalar(n ast.Node) (text string, ok bool) {
	switch n := n.(type) {
	case *ast.LiteralNode:
		return strings.TrimSpace(n.Value.Value), true
	case ast.ScalarNode:
		return n.GetToken().Value, true
	}
	return "", false
}

// resolve returns the value of an anchor or alias, and nil for null.
func (d *decoder) resolve(n ast.Node) ast.Node {
	switch v := n.(type) {
	case *ast.AnchorNode:
		d.anchors[v.Name.GetToken().Value] = v.Value
		return v.Value
	case *ast.AliasNode:
		name := v.Value.GetToken()
		if d.anchors[name.Value] == nil {
			d.errorAt(name, fmt.Sprintf("unknown alias %q: want an anchor &%s before it", name.Value, name.Value))
		}
		return d.anchors[name.Value]
	case *ast.NullNode:
		return nil
	}
	return n
}

// A field decodes the value of a key.
type field struct {
	key    string
	decode func(ast.Node)
}

// mapping decodes a mapping with these keys. A key without a value counts as missing.
// prefix is what migrations have before these keys, such as "sweep.".
func (d *decoder) mapping(n ast.Node, prefix string, fields ...field) {
	var keys []string
	for _, f := range fields {
		keys = append(keys, f.key)
	}
	m, ok := n.(*ast.MappingNode)
	if !ok {
		d.unexpected(n, "the keys "+text.JoinOr(keys), "")
		return
	}
	for _, pair := range m.Values {
		t := pair.Key.GetToken()
		key := migratedKey(prefix + t.Value)
		if key == "" && t.Value != "" {
			if value := d.resolve(pair.Value); value != nil {
				d.oneOrList(value, func(ast.Node) {}) // another key may use its anchors
			}
			continue
		}
		i := slices.Index(keys, strings.TrimPrefix(key, prefix))
		if i < 0 {
			d.errorAt(t, fmt.Sprintf("unknown key %q: want %s%s", t.Value, text.JoinOr(keys), didYouMean(text.Suggest(t.Value, keys))))
		} else if value := d.migratedValue(key, d.resolve(pair.Value)); value != nil {
			fields[i].decode(value)
		}
	}
}

// list calls decode for each value of a list.
func (d *decoder) list(n ast.Node, decode func(ast.Node)) {
	list, ok := n.(*ast.SequenceNode)
	if !ok {
		d.unexpected(n, `a list, with "- " before each value`, "")
		return
	}
	for _, value := range list.Values {
		if value = d.resolve(value); value != nil && len(d.errs) <= maxErrors {
			decode(value)
		}
	}
}

// oneOrList is like list, and also takes a single value.
func (d *decoder) oneOrList(n ast.Node, decode func(ast.Node)) {
	if _, ok := n.(*ast.SequenceNode); ok {
		d.list(n, decode)
	} else {
		decode(n)
	}
}

func (d *decoder) integer(n ast.Node, low, high uint64) uint64 {
	text, _ := scalar(n)
	i, err := strconv.ParseUint(text, 10, 64)
	if err != nil || i < low || i > high {
		d.unexpected(n, fmt.Sprintf("a whole number from %d to %d", low, high), "")
	}
	return i
}

func (d *decoder) oneOf(n ast.Node, words ...string) string {
	s, _ := scalar(n)
	if !slices.Contains(words, s) {
		d.unexpected(n, text.JoinOr(words), text.Suggest(s, words))
	}
	return s
}

// boolean also takes True and TRUE, as YAML does.
func (d *decoder) boolean(n ast.Node) bool {
	if b, ok := n.(*ast.BoolNode); ok {
		return b.Value
	}
	return d.oneOf(n, "true", "false") == "true"
}

func (d *decoder) scenario(n ast.Node) *Scenario {
	s := new(Scenario)
	if n = d.resolve(n); n == nil {
		return s
	}
	d.mapping(n, "",
		field{"seed", func(n ast.Node) { s.Seed = new(d.integer(n, 0, math.MaxUint64)) }},
		field{"brokers", func(n ast.Node) { s.Brokers = int(d.integer(n, cluster.FirstNode, cluster.MaxBrokers)) }},
		field{"topics", func(n ast.Node) {
			names := make(map[string]bool)
			d.list(n, func(n ast.Node) { s.Topics = append(s.Topics, d.topic(n, names)) })
		}},
		field{"faults", func(n ast.Node) {
			d.list(n, func(n ast.Node) { s.Faults = append(s.Faults, d.rule(n, s.Faults)) })
		}},
		field{"expect", func(n ast.Node) { s.Expect = d.oneOf(n, ExpectExactlyOnce, ExpectAtLeastOnce, ExpectNothing) }},
		field{"ignore", func(n ast.Node) {
			d.oneOrList(n, func(n ast.Node) { s.Ignore = append(s.Ignore, d.pattern(n)) })
		}},
		field{"identity", func(n ast.Node) {
			d.oneOrList(n, func(n ast.Node) { s.Identity = append(s.Identity, d.identity(n)) })
		}},
		field{"broker-config", func(n ast.Node) {
			d.oneOrList(n, func(n ast.Node) { s.BrokerConfig = append(s.BrokerConfig, d.brokerConfig(n)) })
		}},
		field{"group-config", func(n ast.Node) {
			d.oneOrList(n, func(n ast.Node) { s.GroupConfig = append(s.GroupConfig, d.groupConfig(n)) })
		}},
		field{"registry", func(n ast.Node) { s.Registry = d.boolean(n) }},
		field{"strict", func(n ast.Node) { s.Strict = d.boolean(n) }},
		field{"unknown-producer", func(n ast.Node) { s.UnknownProducer = d.oneOf(n, RejectUnknown, AcceptUnknown) }},
		field{"kafka-version", func(n ast.Node) { s.KafkaVersion = d.oneOf(n, "4.4", "3.9") }},
		field{"partitioner", func(n ast.Node) { s.Partitioner = d.oneOf(n, "murmur2", "crc32") }},
		field{"sweep", func(n ast.Node) { s.Sweep = d.sweep(n) }},
	)
	return s
}

// topic decodes NAME, NAME:PARTITIONS or a mapping, and adds the name to names.
func (d *decoder) topic(n ast.Node, names map[string]bool) (t Topic) {
	if text, ok := scalar(n); ok {
		name, partitions, found := strings.Cut(text, ":")
		t.Name = name
		if found {
			i, err := strconv.Atoi(partitions)
			if err != nil || i < 1 || i > MaxPartitions {
				d.unexpected(n, fmt.Sprintf("NAME or NAME:PARTITIONS, with 1 to %d partitions", MaxPartitions), "")
			}
			t.Partitions = i
		}
	} else if meant := nameAndPartitions(n); meant != "" {
		d.errorAt(start(n), "a space after the colon: want NAME:PARTITIONS"+didYouMean(meant))
		return t
	} else {
		d.mapping(n, "topics.",
			field{"name", func(n ast.Node) { t.Name, _ = scalar(n) }},
			field{"partitions", func(n ast.Node) { t.Partitions = int(d.integer(n, 1, MaxPartitions)) }},
			field{"configs", func(n ast.Node) { t.Configs = d.configs(n) }},
			field{"records", func(n ast.Node) { t.Records = new(d.integer(n, 0, math.MaxUint32)) }},
		)
	}
	if t.Name == "" {
		d.errorAt(start(n), "a topic without a name")
	} else if problem := config.TopicNameProblem(strings.ReplaceAll(t.Name, "{run}", "run")); problem != "" {
		d.errorAt(start(n), fmt.Sprintf("topic %q: Topic name is invalid: %s", t.Name, text.Printable(problem))) // as the broker says it
	} else if names[t.Name] {
		d.errorAt(start(n), fmt.Sprintf("a second topic %q", t.Name))
	}
	names[t.Name] = true
	return t
}

// nameAndPartitions returns orders:3 for the mapping orders: 3, and "" for other nodes.
func nameAndPartitions(n ast.Node) string {
	m, ok := n.(*ast.MappingNode)
	if !ok || len(m.Values) != 1 || m.Values[0].Value.Type() != ast.IntegerType {
		return ""
	}
	name := m.Values[0].Key.GetToken().Value
	if slices.Contains([]string{"name", "partitions", "partition", "records"}, name) {
		return ""
	}
	return name + ":" + m.Values[0].Value.GetToken().Value
}

// configs decodes topic configs. Their values stay as they are written.
func (d *decoder) configs(n ast.Node) map[string]string {
	m, ok := n.(*ast.MappingNode)
	if !ok {
		d.unexpected(n, "topic configs, such as max.message.bytes: 2000000", "")
		return nil
	}
	configs := make(map[string]string)
	for _, pair := range m.Values {
		value, ok := scalar(d.resolve(pair.Value))
		if !ok {
			d.unexpected(pair.Value, "a text, a number, true or false", "")
			return nil
		}
		configs[pair.Key.GetToken().Value] = value
	}
	d.checkConfigs(m, configs)
	return configs
}

// checkConfigs adds an error for a config that a topic cannot have.
func (d *decoder) checkConfigs(n *ast.MappingNode, configs map[string]string) {
	store := config.NewStore(0, nil)
	store.AcceptsKafka39 = true // a flag may set the version, so the broker decides
	_, err := store.Validate(config.Topic(""), configs)
	if err == nil {
		return
	}
	at, suggestion := start(n), ""
	for _, pair := range n.Values {
		if t := pair.Key.GetToken(); strings.HasSuffix(err.Error(), ": "+t.Value) { // the name is unknown
			at, suggestion = t, text.Suggest(t.Value, store.TopicConfigNames())
		} else if strings.Contains(err.Error(), t.Value) {
			at = t
		}
	}
	d.errorAt(at, err.Error()+didYouMean(suggestion))
}

func (d *decoder) rule(n ast.Node, others []fault.Rule) fault.Rule {
	text, ok := scalar(n)
	if !ok {
		d.unexpected(n, "a fault rule, such as disconnect after produce; in quotes if it contains a colon", "")
		return fault.Rule{}
	}
	rule, err := fault.Parse(text)
	if err != nil {
		d.errorAt(start(n), err.Error())
	} else if rule.Name != "" && slices.ContainsFunc(others, func(o fault.Rule) bool { return o.Name == rule.Name }) {
		d.errorAt(start(n), "a second fault rule with name="+rule.Name)
	}
	return rule
}

// identity decodes [TOPIC:]IDENTITY. Only a topic can have none, as an exception to the identity of all topics.
func (d *decoder) identity(n ast.Node) string {
	s, _ := scalar(n)
	if _, err := (identity.Set{}).With(s); err != nil || s == "" || s == "none" {
		d.unexpected(n, identity.Want, text.Suggest(s, []string{string(identity.Key), string(identity.Value)}))
	}
	return s
}

// brokerConfig decodes NAME=VALUE.
func (d *decoder) brokerConfig(n ast.Node) string {
	s, ok := scalar(n)
	if !ok {
		d.unexpected(n, "NAME=VALUE, such as node.id=0", "")
	} else if err := config.CheckSetting(s); err != nil {
		d.errorAt(start(n), err.Error())
	}
	return s
}

// groupConfig decodes [GROUP:]NAME=VALUE.
func (d *decoder) groupConfig(n ast.Node) string {
	s, ok := scalar(n)
	if !ok {
		d.unexpected(n, "[GROUP:]NAME=VALUE, such as share.auto.offset.reset=earliest", "")
	} else if _, err := config.ParsePreset(s); err != nil {
		d.errorAt(start(n), err.Error())
	}
	return s
}

// pattern decodes a pattern of topics.
func (d *decoder) pattern(n ast.Node) string {
	text, _ := scalar(n)
	if _, err := path.Match(text, ""); err != nil || text == "" {
		d.unexpected(n, `a topic, or a pattern in quotes such as "*-changelog"`, "")
	}
	return text
}
