package httpfile

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// This file finds the secrets of a response by what later requests do with it, whatever their names are.

// credentialsOf returns the values of earlier responses that a request sends where a secret belongs.
func credentialsOf(r *requestTemplate) (all []*reference) {
	const mark = "Reference0f%dResponse" // it looks like a token, and stays as it is in a URL
	var references []*reference
	var found secretSet
	found.addRequest(r, func(t template) string {
		marked := slices.Clone(t)
		for i, p := range marked {
			if p.response != nil {
				marked[i], references = part{text: fmt.Sprintf(mark, len(references))}, append(references, p.response)
			}
		}
		return marked.sketch()
	})
	for _, secret := range found.values {
		for _, m := range referenceMark().FindAllString(secret, -1) {
			i := -1
			if _, err := fmt.Sscanf(m, mark, &i); err == nil && i < len(references) {
				all = append(all, references[i])
			}
		}
	}
	return all
}

var referenceMark = text.Regexp(`Reference0f\d+Response`)

// addCredential adds a value that a later request sends as a credential, and the tokens in the same JSON object, such as the one that renews it.
func (s *secretSet) addCredential(r *reference, response *storedResponse) {
	if value, _ := r.valueIn(response); !text.IsOrdinary(value) {
		s.add(value)
	}
	if len(r.path) == 0 {
		return
	}
	parent, _ := (&reference{isJSON: true, path: r.path[:len(r.path)-1]}).valueIn(response)
	var object map[string]json.RawMessage
	_ = json.Unmarshal([]byte(parent), &object) // an array has no fields
	for _, name := range slices.Sorted(maps.Keys(object)) {
		if value := unquote(strings.Trim(string(object[name]), `"`)); len(s.values) < maxSecretsInBody && text.IsToken(value) {
			s.add(value)
		}
	}
}
