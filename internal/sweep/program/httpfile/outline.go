package httpfile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"maps"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"github.com/fencepostmq/fencepost/internal/text"
)

// Limits of an Outline.
const (
	outlineSource = 64 << 10 // the bytes of a body or of a Location that are read
	maxMembers    = 64       // the outer ones come first
	maxNesting    = 4        // objects within each other
	maxMemberName = 64       // bytes
	maxLocation   = 200      // bytes of a route
	maxPlainBody  = 200      // bytes
)

// PlainBody is the name of the member that stands for a short body which is no JSON object.
const PlainBody = "(body)"

// An Outline has what can be compared of two responses to one request. It is small, and has no token.
type Outline struct {
	Location string           `json:",omitempty"` // its route, such as /orders/{id}
	Members  map[string]Value `json:",omitempty"` // of a JSON object, such as data.id, and the parameters of Location, such as ?error
	IsCut    bool             `json:",omitempty"` // the response may have more members
}

// A Value stands for the value of a member. It is a plain word as it is, or a sign and a hash.
type Value string

const (
	// Empty stands for null, "" and [].
	Empty Value = ""
	// Data stands for a value that is not compared: an object, a list, a secret, or a longer text with a digit, such as an id or a time.
	Data Value = "*"

	codeSign, textSign = "#", "~"
)

// IsCode reports whether a value is short and has a digit. It may be a code such as 0 or E42, but also an amount.
func (v Value) IsCode() bool { return strings.HasPrefix(string(v), codeSign) }

// IsWord reports whether a value is there as it was sent, as true and FAILED are.
func (v Value) IsWord() bool { return plainWord().MatchString(string(v)) }

var (
	plainWord = text.Regexp(`^(?:[A-Z]?[a-z_]{1,20}|[A-Z_]{1,20})$`)
	shortCode = text.Regexp(`^-?\w{1,6}$`)
	// generatedSegment matches a segment of a path that may be an id or a token, although it has no digit.
	generatedSegment = text.Regexp(`[^/]*[A-Z][^/]*[A-Z][^/]*|[^/]{32,}`)
)

// outline must be called after the secrets of the response are stored.
func (c *Caller) outline(location string, body []byte) Outline {
	c.mu.Lock()
	defer c.mu.Unlock()
	o := outliner{secrets: c.secrets.has}
	if u, err := url.Parse(location[:min(len(location), outlineSource)]); err == nil && location != "" {
		route := generatedSegment().ReplaceAllString(target{path: cmp.Or(u.EscapedPath(), "/")}.route(), "{id}")
		o.Location = route[:min(len(route), maxLocation)]
		query := u.Query()
		for _, name := range slices.Sorted(maps.Keys(query)) {
			o.add(0, "?", name, cmp.Or(query.Get(name), "true"))
		}
	}
	d := json.NewDecoder(bytes.NewReader(bytes.TrimPrefix(body[:min(len(body), outlineSource)], []byte("\uFEFF"))))
	if d.UseNumber(); nextToken(d) == json.Delim('{') {
		o.IsCut = !o.addObject(d, 1, "") && len(body) > outlineSource
	} else if len(body) <= maxPlainBody {
		o.add(0, "", PlainBody, strings.TrimSpace(string(body)))
	}
	slices.SortStableFunc(o.found, func(a, b member) int { return a.depth - b.depth })
	if len(o.found) > maxMembers {
		o.found, o.IsCut = o.found[:maxMembers], true
	}
	if len(o.found) > 0 {
		o.Members = map[string]Value{}
	}
	for _, m := range o.found {
		o.Members[m.path] = m.value
	}
	return o.Outline
}

// An outliner collects the members of a response.
type outliner struct {
	Outline
	secrets map[string]bool
	found   []member
}

type member struct {
	depth int
	path  string
	value Value
}

// nextToken returns the error in place of a token if there is none.
func nextToken(d *json.Decoder) json.Token {
	token, err := d.Token()
	if err != nil {
		return err
	}
	return token
}

// addObject adds the members of an object that has begun, and reports whether it has ended.
func (o *outliner) addObject(d *json.Decoder, depth int, prefix string) bool {
	for d.More() {
		name, _ := nextToken(d).(string)
		token := nextToken(d)
		if _, hasFailed := token.(error); hasFailed {
			return false
		}
		if token == json.Delim('[') && !d.More() {
			o.add(depth, prefix, name, nil)
		} else {
			o.add(depth, prefix, name, token)
		}
		isWhole := true
		if token == json.Delim('{') && depth < maxNesting && o.isName(name) {
			isWhole = o.addObject(d, depth+1, prefix+name+".")
		} else if _, isNested := token.(json.Delim); isNested {
			isWhole = skipRest(d)
		}
		if !isWhole {
			return false
		}
	}
	return nextToken(d) == json.Delim('}')
}

// skipRest skips an object or an array that has begun, and reports whether it has ended.
func skipRest(d *json.Decoder) bool {
	for open := 1; open > 0; {
		switch token, err := d.Token(); {
		case err != nil:
			return false
		case token == json.Delim('{'), token == json.Delim('['):
			open++
		case token == json.Delim('}'), token == json.Delim(']'):
			open--
		}
	}
	return true
}

// isName reports whether the name of a member is no data, as it is in an object that has its members by id.
func (o *outliner) isName(name string) bool {
	return len(name) <= maxMemberName && strings.ContainsFunc(name, unicode.IsLetter) && !text.IsToken(name) && (!o.secrets[name] || text.IsOrdinary(name))
}

func (o *outliner) add(depth int, prefix, name string, token json.Token) {
	if o.isName(name) {
		o.found = append(o.found, member{depth, prefix + name, o.valueOf(name, token)})
	}
}

func (o *outliner) valueOf(name string, token json.Token) Value {
	_, isNested := token.(json.Delim)
	_, isBool := token.(bool)
	s := fmt.Sprint(token)
	hashed := func(sign string) Value { return Value(fmt.Sprintf("%s%08x", sign, crc32.ChecksumIEEE([]byte(s)))) }
	switch hasDigit := strings.ContainsFunc(s, unicode.IsDigit); {
	case token == nil, s == "":
		return Empty
	case isBool:
		return Value(s)
	case isNested, o.secrets[s], text.IsSecretField(name, s), text.MayNameSecret(name), hasDigit && !shortCode().MatchString(s):
		return Data
	case hasDigit:
		return hashed(codeSign)
	case Value(s).IsWord():
		return Value(s)
	}
	return hashed(textSign)
}
