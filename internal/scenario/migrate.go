package scenario

import (
	"slices"
	"strings"

	"github.com/goccy/go-yaml/ast"
)

// migrations has each key and value that a stored file may have, and that today's flags lack. They apply in this order.
//
// Errors and the JSON schema do not list them. So an editor marks such a line, while the file still opens.
var migrations = []migration{
	{key: "unknown-producer", value: "refuse", to: RejectUnknown},

	{key: "sweep.forbid", value: "any-block", to: "blocked"},

	// The note about keys that differ is a finding now. Only the one about a lease is left.
	{key: "sweep.forbid", value: "keys", to: "lease"},
	{key: "sweep.allow", value: "keys", to: "lease"},

	// Confinement and copies prevent what these were about.
	{key: "sweep.confine-sockets"},
	{key: "sweep.require-copy"}, // but see keepRequiredCopies
	{key: "sweep.forbid", value: "real-data"},
	{key: "sweep.forbid", value: "unix-socket"},
	{key: "sweep.forbid", value: "setup-server"},
	{key: "sweep.forbid", value: "copy-off"},
	{key: "sweep.forbid", value: "no-copy"},
}

// A migration renames or drops a key, or one value of a key:
//
//	{key: "sweep.old"}                               drops the key
//	{key: "sweep.old", to: "sweep.new"}              renames it, within its mapping
//	{key: "sweep.forbid", value: "old"}              drops the value, also from a list
//	{key: "sweep.forbid", value: "old", to: "new"}   renames it, also after =
type migration struct{ key, value, to string }

// migratedKey returns today's name of a key, or "" if the key is dropped.
func migratedKey(key string) string {
	for _, m := range migrations {
		if m.key == key && m.value == "" {
			key = m.to
		}
	}
	return key
}

// migratedValue returns the value of a key as it is written today, or nil if it is dropped.
// It changes no node, because an alias may use the same one for another key.
func (d *decoder) migratedValue(key string, n ast.Node) ast.Node {
	if !slices.ContainsFunc(migrations, func(m migration) bool { return m.key == key && m.value != "" }) {
		return n
	}
	list, ok := n.(*ast.SequenceNode)
	if !ok {
		return migratedScalar(key, n)
	}
	migrated := ast.Sequence(list.Start, list.IsFlowStyle)
	for _, item := range list.Values {
		if item = migratedScalar(key, d.resolve(item)); item != nil {
			migrated.Values = append(migrated.Values, item)
		}
	}
	return migrated
}

func migratedScalar(key string, n ast.Node) ast.Node {
	for _, m := range migrations {
		value, _ := scalar(n)
		cells, isAfterCells := strings.CutSuffix(value, "="+m.value)
		if m.key != key || m.value == "" || m.value != value && !isAfterCells {
			continue
		}
		if m.to == "" {
			return nil
		}
		renamed := n.GetToken().Clone()
		if renamed.Value = m.to; isAfterCells {
			renamed.Value = cells + "=" + m.to
		}
		n = ast.String(renamed)
	}
	return n
}

// keepRequiredCopies moves a name from require-copy to copy if its URL has a placeholder. Without that key it would have no copy,
// and its data would not be compared. n is the mapping that s was decoded from.
func (d *decoder) keepRequiredCopies(n ast.Node, s Sweep) {
	m, ok := n.(*ast.MappingNode)
	if !ok {
		return
	}
	keep := func(item ast.Node) {
		name, _ := scalar(item)
		needsCopy := func(entry string) bool { return strings.HasPrefix(entry, name+"=") && strings.Contains(entry, "{") }
		if slices.ContainsFunc(s.Texts("dependency"), needsCopy) && !slices.Contains(s.Texts("copy"), name) {
			s.add("copy", name)
		}
	}
	for _, pair := range m.Values {
		if pair.Key.GetToken().Value != "require-copy" {
			continue
		}
		if value := d.resolve(pair.Value); value != nil {
			d.oneOrList(value, keep)
		}
	}
}
