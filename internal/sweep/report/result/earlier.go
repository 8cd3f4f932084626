package result

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// This file reads the report of --baseline. The code calls it earlier, because a Baseline is the runs without faults.

// maxReport is the size of the largest report that can be read, in bytes.
const maxReport = 256 << 20

// An item of a list takes hundreds of bytes in memory, also if it is empty. A real report has about one item in 250 bytes.
const (
	maxInList = 100_000
	maxItems  = 2_000_000 // in all lists
)

// ReadEarlier reads the JSON report of a sweep that has run cells.
func ReadEarlier(name string) (*Result, error) {
	data, err := text.ReadFile(name, maxReport)
	if err != nil {
		return nil, fmt.Errorf("--baseline: %w", err)
	}
	r, err := parseEarlier(data)
	if err != nil {
		return nil, fmt.Errorf("--baseline %s: %w; want the file that --report FILE.json writes", text.Printable(name), err)
	}
	return r, nil
}

func parseEarlier(data []byte) (*Result, error) {
	content, err := text.Decode(data)
	if err != nil {
		return nil, err
	}
	if hasTooManyItems(content) {
		return nil, fmt.Errorf("it has more than %d items in a list, or %d in all", maxInList, maxItems)
	}
	var r Result
	err = json.Unmarshal([]byte(content), &r)
	if e, ok := errors.AsType[*json.UnmarshalTypeError](err); ok && e.Field != "" {
		return nil, fmt.Errorf("it is no report of a sweep, because its field %s has a %s", e.Field, e.Value)
	}
	_, isSyntax := errors.AsType[*json.SyntaxError](err)
	switch {
	case strings.TrimSpace(content) == "":
		return nil, errors.New("it is not JSON: the file is empty")
	case isSyntax:
		return nil, fmt.Errorf("it is not JSON: %w", text.JSONError(content, 0))
	case err != nil || r.Cells == nil || slices.ContainsFunc(r.Cells, func(c CellResult) bool { return c.API == "" || c.Fault == "" || c.Outcome == "" }):
		return nil, errors.New("it is no report of a sweep")
	case len(r.Cells) == 0:
		return nil, errors.New("that sweep has run no cell")
	}
	r.migrate()
	return &r, nil
}

// hasTooManyItems reports whether JSON exceeds maxInList or maxItems. It decodes nothing, and leaves errors of syntax to the decoder.
func hasTooManyItems(content string) bool {
	var open []int // the commas so far in each open array and object
	items, inString := 0, false
	for i := 0; i < len(content); i++ {
		switch c, last := content[i], len(open)-1; {
		case c == '"':
			inString = !inString
		case c == '\\':
			i++
		case inString:
		case c == '[', c == '{':
			open = append(open, 0)
			items++
		case last < 0:
		case c == ']', c == '}':
			open = open[:last]
		case c == ':': // it was a field, and no item
			items--
		case c == ',':
			open[last]++
			items++
			if open[last] >= maxInList || items > maxItems {
				return true
			}
		}
		if len(open) > maxInList {
			return true
		}
	}
	return false
}
