package fencepost_test

import (
	"encoding/json"
	"errors"
	"io"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/kafkatest"
)

const module = "github.com/fencepostmq/fencepost"

// anyInternal allows the import of all internal packages.
const anyInternal = "internal/..."

// forAll may be imported by every package, because users' text comes in and goes out everywhere.
const forAll = "internal/text"

// allowedImports lists for each package of this module which other packages of this
// module it may import. "" is the root package. Tests may import anything.
var allowedImports = map[string][]string{
	// These packages hold Kafka's rules. They know no connections.
	"internal/producer":    nil,
	"internal/group":       nil,
	"internal/share":       nil,
	"internal/txn":         nil,
	"internal/cluster":     nil,
	"internal/recordbatch": nil,
	"internal/certificate": nil,
	"internal/sasl":        nil,
	"internal/log":         {"internal/recordbatch"},
	"internal/compaction":  {"internal/recordbatch"},
	"internal/identity":    {"internal/recordbatch"},
	"internal/config":      {"internal/recordbatch"},

	forAll: nil,

	"internal/wire": {"internal/recordbatch", "internal/sasl"},

	// The broker does not know about faults or the journal.
	"internal/broker": {"internal/cluster", "internal/compaction", "internal/wire", "internal/sasl", "internal/recordbatch", "internal/producer", "internal/log", "internal/txn", "internal/group", "internal/share", "internal/config"},

	// These packages see requests and responses, but no topics and partitions of the
	// broker. So they would also work in front of another cluster. Of producer they use
	// the sequence arithmetic.
	"internal/fault":        {"internal/cluster", "internal/wire", "internal/producer", "internal/recordbatch", "internal/readback", "internal/upstream"},
	"internal/fetchsession": {"internal/wire"},
	"internal/gateway":      {"internal/cluster", "internal/wire", "internal/producer", "internal/recordbatch", "internal/readback", "internal/upstream"},
	"internal/readback":     {"internal/wire", "internal/recordbatch"},
	"internal/journal":      {"internal/wire", "internal/recordbatch", "internal/producer", "internal/readback", "internal/identity", "internal/facts", "internal/check", "internal/verdict"},

	// The check is a pure function of the facts.
	"internal/facts":   {"internal/identity", "internal/recordbatch"},
	"internal/check":   {"internal/facts", "internal/producer"},
	"internal/verdict": {"internal/check", "internal/facts", "internal/identity", "internal/wire", "internal/recordbatch", "internal/producer"},

	// The connections of the gateway to a real cluster.
	"internal/upstream": {"internal/fault", "internal/wire"},

	"internal/recordfile": {"internal/readback"},

	// It has a Kafka client, and sees requests.
	"internal/admin": {"internal/wire", "internal/readback", "internal/recordbatch"},

	"internal/scenario": {"internal/identity", "internal/fault", "internal/cluster", "internal/config"},
	"internal/web":      {"internal/admin", "internal/cluster", "internal/fault", "internal/journal", "internal/producer", "internal/readback", "internal/recordfile", "internal/verdict"},

	// The sweep knows the broker only through an interface. The comparison is pure, and takes only the type of a record.
	"internal/process":      nil,
	"internal/trace":        {"internal/share", "internal/wire", "internal/recordbatch"},
	"internal/compare":      {"internal/readback"},
	"internal/sweep":        {"internal/compare", "internal/fault", "internal/identity", "internal/process", "internal/readback", "internal/recordfile", "internal/trace", "internal/verdict", "internal/wire"},
	"internal/sweep/report": {"internal/compare", "internal/sweep", "internal/trace"},

	// The parts of a running broker that the root package connects.
	"internal/backend": {"internal/broker", "internal/cluster", "internal/fault", "internal/gateway", "internal/journal", "internal/producer", "internal/wire"},
	"internal/host":    {"internal/backend", "internal/certificate", "internal/cluster", "internal/fault", "internal/journal", "internal/sasl", "internal/wire"},
	"internal/inside":  {"internal/admin", "internal/backend", "internal/config", "internal/readback", "internal/recordbatch"},

	"":              {anyInternal},
	"cmd/fencepost": {"", anyInternal},

	// Examples use only what users can import.
	"examples/go/order-service": {""},

	"integration/frameworks/share": nil,

	"bench":               {"internal/kafkatest", "internal/producer", "internal/recordbatch"},
	"docs":                nil,
	"docs/picture":        nil,
	"integration":         {"", anyInternal},
	"integration/api":     nil,
	"integration/service": nil,
	"bench/sweep":         {"internal/compare", "internal/sweep"},
	"integration/clients": nil,
	"integration/kafka":   {""},
	"internal/histories":  nil,
	"internal/kafkatest":  nil,
	"internal/surface":    nil,
	"internal/simtest":    {anyInternal},
	"internal/simulation": nil,
}

func TestImports(t *testing.T) {
	for _, p := range listPackages(t) {
		name := packageName(p.ImportPath)
		allowed, listed := allowedImports[name]
		if !listed {
			t.Errorf("package %q is not in allowedImports", name)
		}
		for _, path := range p.Imports {
			if strings.HasPrefix(path, module) && !isAllowed(allowed, packageName(path)) {
				t.Errorf("%s imports %s: allowedImports permits only %q", name, packageName(path), allowed)
			}
		}
	}
}

// packageName returns an import path of this module without the module, "" for the root.
func packageName(path string) string {
	return strings.TrimPrefix(strings.TrimPrefix(path, module), "/")
}

func isAllowed(allowed []string, name string) bool {
	return name == forAll || slices.Contains(allowed, name) || strings.HasPrefix(name, "internal/") && slices.Contains(allowed, anyInternal)
}

func TestIsAllowed(t *testing.T) {
	for _, c := range []struct {
		allowed []string
		name    string
		want    bool
	}{
		{nil, "internal/wire", false},
		{[]string{"internal/wire"}, "internal/wire", true},
		{[]string{"internal/wire"}, "internal/log", false},
		{[]string{anyInternal}, "internal/log", true},
		{[]string{anyInternal}, "", false},
		{[]string{"", anyInternal}, "", true},
	} {
		if got := isAllowed(c.allowed, c.name); got != c.want {
			t.Errorf("isAllowed(%q, %q) = %v, want %v", c.allowed, c.name, got, c.want)
		}
	}
}

type goPackage struct {
	ImportPath string
	Imports    []string // without those of tests
}

func listPackages(t *testing.T) (all []goPackage) {
	if err := kafkatest.DependOn("."); err != nil { // go list reads the sources
		t.Fatal(err)
	}
	out, err := exec.Command("go", "list", "-json=ImportPath,Imports", "./...").Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	for d := json.NewDecoder(strings.NewReader(string(out))); ; {
		var p goPackage
		if err := d.Decode(&p); errors.Is(err, io.EOF) {
			return all
		} else if err != nil {
			t.Fatal(err)
		}
		all = append(all, p)
	}
}
