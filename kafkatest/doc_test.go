package kafkatest

import (
	"encoding"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"testing"
)

// aliases has the public types that another package defines. go doc shows only their comments.
var aliases = map[string]reflect.Type{
	"ClusterStatus":  reflect.TypeFor[ClusterStatus](),
	"Crash":          reflect.TypeFor[Crash](),
	"Event":          reflect.TypeFor[Event](),
	"FaultStatus":    reflect.TypeFor[FaultStatus](),
	"Group":          reflect.TypeFor[Group](),
	"GroupPartition": reflect.TypeFor[GroupPartition](),
	"Header":         reflect.TypeFor[Header](),
	"ListenError":    reflect.TypeFor[ListenError](),
	"Member":         reflect.TypeFor[Member](),
	"Position":       reflect.TypeFor[Position](),
	"Query":          reflect.TypeFor[Query](),
	"Record":         reflect.TypeFor[Record](),
	"Transaction":    reflect.TypeFor[Transaction](),
	"Verdict":        reflect.TypeFor[Verdict](),
}

func TestAliasesDocumentTheirFields(t *testing.T) {
	alias := regexp.MustCompile(`((?://.*\n)*)type ([A-Z]\w*) =`)
	files, _ := filepath.Glob("*.go")
	found := 0
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range alias.FindAllStringSubmatch(string(source), -1) {
			comment, name := match[1], match[2]
			if aliases[name] == nil {
				t.Fatalf("aliases lacks %s", name)
			}
			found++
			checkFields(t, name, aliases[name], comment, "")
		}
	}
	if found != len(aliases) {
		t.Errorf("found %d aliases, want %d", found, len(aliases))
	}
}

// checkFields looks for each field of a struct in the lines of a comment that have its indentation.
func checkFields(t *testing.T, path string, of reflect.Type, comment, indent string) {
	for field := range of.Fields() {
		if !field.IsExported() {
			continue
		}
		if !regexp.MustCompile(`//\t` + indent + `(\w+, )*` + field.Name + `\b`).MatchString(comment) {
			t.Errorf("the comment lacks %s.%s", path, field.Name)
		}
		inner := field.Type
		if inner.Kind() == reflect.Slice || inner.Kind() == reflect.Map {
			inner = inner.Elem()
		}
		isText := inner.Implements(reflect.TypeFor[encoding.TextMarshaler]()) // a time, or a fault rule
		if inner.Kind() == reflect.Struct && !isText && aliases[inner.Name()] != inner {
			checkFields(t, path+"."+field.Name, inner, comment, indent+"    ")
		}
	}
}
