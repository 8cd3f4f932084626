package httpfile

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// variables has the places that define a variable. The first that has a name decides.
type variables struct {
	given       map[string]string     // by the user, see Settings
	handled     map[string]*reference // by the handlers of the requests so far; nil for a rejected script
	defined     map[string][]line     // in the file
	environment environment

	used map[string]bool
}

func (v *variables) has(name string) bool {
	_, isGiven := v.given[name]
	_, isHandled := v.handled[name]
	_, isInEnvironment := v.environment.values[name]
	return isGiven || isHandled || isInEnvironment || v.defined[name] != nil
}

// assign lets later requests use the values that the handlers of a request take from its response.
func (v *variables) assign(request int, all []assignment) {
	for _, a := range all {
		if a.value != nil {
			a.value.request = request
		}
		v.handled[a.name] = a.value
	}
}

// outsideSecrets returns the secrets among the values from outside the file, also if no request uses them.
func (v *variables) outsideSecrets() []string {
	secrets := slices.Clone(v.environment.secrets)
	for _, name := range slices.Sorted(maps.Keys(v.given)) {
		if isSecretName(name) {
			secrets = append(secrets, v.given[name])
		}
	}
	return secrets
}

// checkGiven returns an error if the user has set a variable that no request uses. The one that was meant would keep its value.
func (v *variables) checkGiven() error {
	for _, name := range slices.Sorted(maps.Keys(v.given)) {
		if !v.used[name] {
			hint := didYouMean(name, slices.Sorted(maps.Keys(v.used)))
			return fmt.Errorf("no request uses the variable %s, which --requests-var sets", text.Printable("{{"+name+"}}"+hint))
		}
	}
	return nil
}

func (v *variables) unknown(name string, line int) error {
	switch {
	case strings.HasPrefix(name, "port:"):
		return errorAt(line, "a port has single braces: write {%s}", name)
	case v.environment.err != nil:
		return errorAt(line, "a variable needs the environment: %v", v.environment.err)
	}
	names := slices.Concat(slices.Collect(maps.Keys(v.defined)), slices.Collect(maps.Keys(v.handled)), slices.Collect(maps.Keys(v.environment.values)))
	slices.Sort(names)
	return errorAt(line, "unknown variable {{%s}}%s: define it in this file as @%[1]s = value, or with --requests-var", name, didYouMean(name, names))
}

// variable returns the value of a variable that is used in a line.
func (e *expander) variable(name string, line int) (template, error) {
	_, isInEnvironment := e.environment.values[name]
	isWithin := slices.Contains(e.open, name)
	meansEnvironment := isWithin && e.defined[name] != nil && !slices.Contains(e.open[slices.Index(e.open, name)+1:], name) // as in @id = {{id}}
	switch {
	case !e.has(name), meansEnvironment && e.environment.err != nil:
		return nil, e.unknown(name, line)
	case isWithin && !(meansEnvironment && isInEnvironment):
		return nil, errorAt(line, "the variable {{%s}} refers to itself", name)
	case len(e.open) == maxDepth:
		return nil, errorAt(line, "variables are nested more than %d deep", maxDepth)
	}
	e.open, e.used[name] = append(e.open, name), true
	t, isPrivate, err := e.valueOf(name, line, isWithin)
	e.open = e.open[:len(e.open)-1]
	for i := range t {
		t[i].variable, t[i].private = cmp.Or(t[i].variable, name), t[i].private || isPrivate
	}
	if isPrivate || isSecretName(name) {
		e.markSecret(t)
	}
	return t, err
}

func (e *expander) valueOf(name string, usedIn int, isWithin bool) (t template, isPrivate bool, err error) {
	value, isGiven := e.given[name]
	response, isHandled := e.handled[name]
	switch {
	case isGiven:
	case isHandled:
		return template{{text: "{{" + name + "}}", response: response, isBroken: response == nil}}, false, nil
	case e.defined[name] != nil && !isWithin:
		t, err = e.expand(definitionFor(e.requestLine, e.defined[name]))
		return t, false, err
	default:
		value, isPrivate = e.environment.values[name], e.environment.private[name]
	}
	t, err = e.expand(line{usedIn, value})
	for i := range t { // the value has no line, and a random one is the same wherever a request uses it
		if t[i].function != nil && t[i].variable == "" {
			t[i].position = position{line: -int(crc32.ChecksumIEEE([]byte(name)) >> 1), offset: t[i].position.offset}
		}
	}
	return t, isPrivate, err
}

// definitionFor returns the last definition above a request, or else the first.
func definitionFor(requestLine int, definitions []line) line {
	above, _ := slices.BinarySearchFunc(definitions, requestLine, func(l line, n int) int { return l.number - n })
	return definitions[max(above-1, 0)]
}
