package web

import (
	"bytes"
	"fmt"
	"mime"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/santhosh-tekuri/jsonschema/v6"
)

// A specNode is an object in openapi.yaml.
type specNode struct {
	fields  map[string]any
	pointer string // where it is, as a JSON pointer in a URL
}

// openAPI is the root of openapi.yaml, and a compiler for its schemas.
var openAPI = sync.OnceValues(func() (specNode, *jsonschema.Compiler) {
	text, err := page.ReadFile("page/openapi.yaml")
	if err != nil {
		panic(err)
	}
	asJSON, err := yaml.YAMLToJSON(text)
	if err != nil {
		panic(err)
	}
	doc, err := jsonschema.UnmarshalJSON(bytes.NewReader(asJSON))
	if err != nil {
		panic(err)
	}
	forbidUnknownFields(doc)
	c := jsonschema.NewCompiler()
	if err := c.AddResource("openapi.json", doc); err != nil {
		panic(err)
	}
	return specNode{doc.(map[string]any), "openapi.json#"}, c
})

// forbidUnknownFields lets all schemas reject properties that they do not describe.
func forbidUnknownFields(v any) {
	switch v := v.(type) {
	case map[string]any:
		if _, ok := v["properties"].(map[string]any); ok {
			v["additionalProperties"] = false
		}
		for _, child := range v {
			forbidUnknownFields(child)
		}
	case []any:
		for _, child := range v {
			forbidUnknownFields(child)
		}
	}
}

// get follows a path of field names, and references such as #/components/responses/Bad. The result has
// no fields if there is nothing.
func (n specNode) get(path ...string) specNode {
	for _, name := range path {
		fields, _ := n.fields[name].(map[string]any)
		escaped := strings.NewReplacer("~", "~0", "/", "~1").Replace(name)
		n = specNode{fields, n.pointer + "/" + url.PathEscape(escaped)}
		if ref, ok := fields["$ref"].(string); ok {
			root, _ := openAPI()
			n = root.get(strings.Split(strings.TrimPrefix(ref, "#/"), "/")...)
		}
	}
	return n
}

// validate checks a value against the schema n.
func (n specNode) validate(value any) error {
	_, compiler := openAPI()
	schema, err := compiler.Compile(n.pointer)
	if err != nil {
		return err
	}
	return schema.Validate(value)
}

// checkResponse fails the test if openapi.yaml does not describe the response.
func checkResponse(t testing.TB, r *http.Request, w *httptest.ResponseRecorder) {
	t.Helper()
	path := r.URL.Path
	if rest, ok := strings.CutPrefix(path, "/faults/"); ok && rest != "" {
		path = "/faults/{name}"
		if strings.HasSuffix(rest, "/release") {
			path += "/release"
		}
	}
	for prefix, name := range map[string]string{"/records/": "{topic}", "/producers/": "{partition}", "/page/": "{file}"} {
		if strings.HasPrefix(path, prefix) {
			path = prefix + name
		}
	}
	for prefix, template := range map[string]string{"/groups/": "{group}", "/transactions/": "{id}", "/topics/": "{topic}"} {
		if rest, ok := strings.CutPrefix(path, prefix); ok {
			name, _, _ := strings.Cut(rest, "/")
			path = prefix + template + rest[len(name):]
		}
	}
	root, _ := openAPI()
	response := root.get("paths", path, strings.ToLower(r.Method), "responses", fmt.Sprint(w.Code))
	if response.fields == nil && slices.Contains([]int{400, 403, 404, 405}, w.Code) {
		response = root.get("components", "responses", "Bad") // info.description has these for all paths
	}
	if err := response.checkBody(w); err != nil {
		t.Errorf("openapi.yaml does not describe the response to %s %s with status %d: %v", r.Method, r.URL, w.Code, err)
	}
}

func (n specNode) checkBody(w *httptest.ResponseRecorder) error {
	if n.fields == nil {
		return fmt.Errorf("unknown status")
	}
	if n.get("content").fields == nil {
		if w.Body.Len() > 0 {
			return fmt.Errorf("it has a body")
		}
		return nil
	}
	mediaType, _, err := mime.ParseMediaType(w.Header().Get("Content-Type"))
	content := n.get("content", mediaType)
	if err != nil || content.fields == nil {
		return fmt.Errorf("unknown type %q", w.Header().Get("Content-Type"))
	}
	if mediaType != typeJSON {
		return nil
	}
	body, err := jsonschema.UnmarshalJSON(bytes.NewReader(w.Body.Bytes()))
	if err != nil {
		return err
	}
	return content.get("schema").validate(body)
}

func TestOpenAPIRoutes(t *testing.T) {
	root, _ := openAPI()
	described := map[string]bool{}
	for path := range root.get("paths").fields {
		for method := range root.get("paths", path).fields {
			described[strings.ToUpper(method)+" "+path] = true
		}
	}
	for _, r := range newHarness(t).server.routes() {
		name := r.method + " " + r.path
		if !described[name] {
			t.Errorf("openapi.yaml does not describe %s", name)
		}
		delete(described, name)
		var params []string
		list, _ := root.get("paths", r.path, strings.ToLower(r.method)).fields["parameters"].([]any)
		for _, p := range list {
			if p := p.(map[string]any); p["in"] == "query" {
				params = append(params, p["name"].(string))
			}
		}
		if !slices.Equal(params, r.params) {
			t.Errorf("%s has the parameters %q, openapi.yaml %q", name, r.params, params)
		}
	}
	for name := range described {
		t.Errorf("openapi.yaml describes %s, which does not exist", name)
	}
}

// TestOpenAPIExamples checks that all JSON contents have examples that match the schema.
func TestOpenAPIExamples(t *testing.T) {
	root, _ := openAPI()
	for path := range root.get("paths").fields {
		for method := range root.get("paths", path).fields {
			operation := root.get("paths", path, method)
			messages := []specNode{operation.get("requestBody")}
			for status := range operation.get("responses").fields {
				messages = append(messages, operation.get("responses", status))
			}
			for _, m := range messages {
				content := m.get("content", typeJSON)
				if content.fields == nil {
					continue
				}
				if len(content.get("examples").fields) == 0 {
					t.Errorf("%s has no example", content.pointer)
				}
				for name := range content.get("examples").fields {
					if err := content.get("schema").validate(content.get("examples", name).fields["value"]); err != nil {
						t.Errorf("%s, example %s: %v", content.pointer, name, err)
					}
				}
			}
		}
	}
}
