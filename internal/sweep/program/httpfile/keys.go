package httpfile

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// This file finds the idempotency key of a request.

// maxFieldName is the length of the longest name of a field in JSON that is read, in bytes. It includes the names of the objects around the field.
const maxFieldName = 256

// keyLike matches a folded name that some APIs give their key, and others an id that is only for the log.
var keyLike = text.Regexp(`dedup|(?:request|mutation|command|operation)(?:id|key|token)$|clienttoken$|nonce$`)

// A keyFinder looks for the names of Settings.Keys in the requests of a file.
type keyFinder struct {
	names []string
	found map[string]bool
	seen  map[string]bool // the names in all requests
}

func newKeyFinder(names []string) *keyFinder {
	return &keyFinder{names: names, found: map[string]bool{}, seen: map[string]bool{}}
}

// find sets Request.HasKey and Request.LikeKey.
func (k *keyFinder) find(r *Request, t *requestTemplate) {
	var headers []string
	for _, h := range t.headers {
		if h.value.sketch() != "" {
			headers = append(headers, h.name)
		}
		r.HasKey = r.HasKey || text.IsIdempotencyKey(h.name)
	}
	fields := t.fieldNames()
	for _, name := range k.names {
		if slices.Contains(fields, name) || slices.ContainsFunc(headers, func(h string) bool { return strings.EqualFold(h, name) }) {
			r.HasKey, k.found[name] = true, true
		}
	}
	all := slices.Concat(fields, headers)
	for _, name := range all {
		k.seen[name] = true
	}
	i := slices.IndexFunc(all, text.IsIdempotencyKey)
	if i < 0 {
		i = slices.IndexFunc(all, func(name string) bool { return keyLike().MatchString(text.Fold(name)) })
	}
	if i >= 0 && !r.HasKey {
		r.LikeKey = text.Printable(all[i])
	}
}

// check returns an error if no request has one of the names. The sweep would pass without the retries that the user has asked for.
func (k *keyFinder) check() error {
	for _, name := range k.names {
		if k.found[name] {
			continue
		}
		seen := slices.Sorted(maps.Keys(k.seen))
		hint := didYouMean(name, seen)
		if i := slices.IndexFunc(seen, func(path string) bool { return strings.HasSuffix(path, "."+name) }); i >= 0 {
			hint = didYouMean(seen[i], seen[i:i+1])
		}
		return fmt.Errorf("no request has a header, a parameter or a field %q%s, which --requests-key names", name, text.Printable(hint))
	}
	return nil
}

// fieldNames returns the names of the parameters and of the body's fields that have a value. A name in JSON is a path such as params.key.
func (r *requestTemplate) fieldNames() []string {
	names := map[string]bool{}
	add := func(f format, s string) {
		for name := range f.fields(s) {
			names[name] = true
		}
	}
	add(formFormat, r.url.sketch())
	body := strings.ReplaceAll(r.body.sketch(), unknown, "1") // it is valid in a string and in place of one
	var value any
	if json.Unmarshal([]byte(body), &value) == nil {
		addPaths(names, "", value)
	} else {
		add(formFormat, body)
		add(multipartFormat, body)
		add(xmlFormat, body)
	}
	return slices.Sorted(maps.Keys(names))
}

// addPaths adds the paths of the strings and numbers in a JSON value. The elements of an array have the path of the array.
func addPaths(paths map[string]bool, path string, value any) {
	if len(path) > maxFieldName {
		return
	}
	switch v := value.(type) {
	case map[string]any:
		for name, field := range v {
			addPaths(paths, strings.TrimPrefix(path+"."+name, "."), field)
		}
	case []any:
		for _, element := range v {
			addPaths(paths, path, element)
		}
	case string, float64:
		if v != "" && path != "" {
			paths[path] = true
		}
	}
}
