package main

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"
)

// An object is a mapping in a JSON schema or in an OpenAPI document.
type object = map[string]any

// A direction says who writes a value. Users rely on that a field of input stays optional, and on that a field of output stays required.
type direction int

const (
	toBroker direction = iota
	toUser
)

// A document collects the lines of a JSON schema or an OpenAPI document. A line has the path of a field and not the name of
// its schema, which users do not see.
type document struct {
	root     object
	released []string // see tree
	lines    []string
	open     []string // the references that are being followed
}

func readDocument(t *tree, file string) (*document, error) {
	text, err := os.ReadFile(t.path(file))
	if err != nil {
		return nil, err
	}
	d := &document{released: t.released}
	return d, yaml.Unmarshal(text, &d.root)
}

func scenarioSurface(t *tree) ([]string, error) {
	d, err := readDocument(t, "internal/scenario/scenario.schema.json")
	if err != nil {
		return nil, err
	}
	d.schema("scenario", d.root, toBroker)
	return d.lines, nil
}

// pathParameter matches a parameter in a route. Its name is not a part of a request.
var pathParameter = regexp.MustCompile(`\{[^}]*\}`)

func httpSurface(t *tree) ([]string, error) {
	d, err := readDocument(t, "internal/web/page/openapi.yaml")
	if err != nil {
		return nil, err
	}
	for path, item := range d.object(d.root["paths"]) {
		for _, method := range []string{"get", "put", "post", "delete", "patch", "head"} {
			if operation := d.object(d.object(item)[method]); operation != nil {
				route := strings.ToUpper(method) + " " + pathParameter.ReplaceAllString(path, "{}")
				d.parameters(route, slices.Concat(list(d.object(item)["parameters"]), list(operation["parameters"])))
				d.operation(route, operation)
			}
		}
	}
	return d.lines, nil
}

func (d *document) parameters(route string, parameters []any) {
	for _, p := range parameters {
		if p := d.object(p); p["in"] != "path" {
			path := fmt.Sprintf("%s %s %s", route, p["in"], p["name"])
			d.schema(path, p["schema"], toBroker)
			if p["required"] != true {
				d.add(path, " is optional")
			}
		}
	}
}

func (d *document) operation(route string, operation object) {
	d.add(route, "")
	d.content(route+" body", operation["requestBody"], toBroker)
	for status, response := range d.object(operation["responses"]) {
		d.add(route, " "+status)
		if status < "400" {
			d.content(route+" "+status, response, toUser)
		} else {
			d.content("error", response, toUser) // it is the same for all routes
		}
	}
}

func (d *document) content(path string, message any, dir direction) {
	for mediaType, content := range d.object(d.object(message)["content"]) {
		d.schema(path+" "+mediaType, d.object(content)["schema"], dir)
	}
}

// schema adds the types, values and fields of a schema.
func (d *document) schema(path string, value any, dir direction) {
	d.add(path, "")
	unresolved, _ := value.(object)
	if ref, ok := unresolved["$ref"].(string); ok {
		if slices.Contains(d.open, ref) {
			return
		}
		d.open = append(d.open, ref)
		defer func() { d.open = d.open[:len(d.open)-1] }()
	}
	s := d.object(value)
	for _, name := range list(s["type"]) {
		d.add(path, fmt.Sprint(": ", name))
	}
	d.values(path, s)
	for _, part := range slices.Concat(list(s["allOf"]), list(s["anyOf"]), list(s["oneOf"])) {
		d.schema(path, part, dir)
	}
	if items, ok := s["items"].(object); ok {
		d.schema(path+"[]", items, dir)
	}
	if values, ok := s["additionalProperties"].(object); ok {
		d.schema(path+".*", values, dir)
	}
	required := list(s["required"])
	for name, field := range d.object(s["properties"]) {
		d.schema(path+"."+name, field, dir)
		if dir == toBroker && !slices.Contains(required, any(name)) {
			d.add(path+"."+name, " is optional")
		}
	}
	if dir == toUser {
		for _, name := range required {
			d.add(fmt.Sprint(path, ".", name), " is always there")
		}
	}
}

// values adds the values that a schema lists, and the released ones that its pattern matches.
func (d *document) values(path string, s object) {
	for _, v := range slices.Concat(list(s["enum"]), list(s["const"])) {
		d.add(path, fmt.Sprint(" = ", v))
	}
	pattern, ok := s["pattern"].(string)
	if !ok {
		return
	}
	for _, line := range d.released {
		if v, ok := strings.CutPrefix(line, path+" = "); ok {
			if matches, _ := regexp.MatchString(pattern, v); matches {
				d.add(line, "")
			}
		}
	}
}

func (d *document) add(path, fact string) { d.lines = append(d.lines, path+fact) }

// object returns the value as an object, or the object that it refers to. It returns nil for anything else.
func (d *document) object(value any) object {
	o, _ := value.(object)
	ref, ok := o["$ref"].(string)
	if !ok {
		return o
	}
	o = d.root
	for name := range strings.SplitSeq(strings.TrimPrefix(ref, "#/"), "/") {
		o = d.object(o[name])
	}
	return o
}

// list returns the elements of a list. A scalar is a list with one element.
func list(value any) []any {
	if elements, ok := value.([]any); ok || value == nil {
		return elements
	}
	return []any{value}
}
