package recordfile

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// This file finds a whole record inside a value, as in the export of a tool that has no --input-format.

// noteInnerRecord adds to the note if a value of a file of values has a record in it.
func (f *File) noteInnerRecord() {
	if f.Whole || f.lacksFlag {
		return
	}
	for i, r := range f.Plain {
		if !hasInnerRecord(r.Value) {
			continue
		}
		note := fmt.Sprintf("line %d has a topic, a partition, an offset and a value, but all of it is sent as one value; "+
			"if it is an export, convert it to whole records (fencepost docs input#the-fields-of-a-record)", f.Lines[i])
		f.Note = strings.TrimSuffix(note+"; "+f.Note, "; ")
		return
	}
}

func hasInnerRecord(value []byte) bool {
	if !bytes.Contains(value, []byte("ffset")) && !bytes.Contains(value, []byte("FFSET")) {
		return false // saves the decoding of most values
	}
	var decoded any
	_ = json.Unmarshal(value, &decoded) // it limits the depth to 10,000
	return completesRecord(decoded, 0)
}

// recordParts is a set of the fields that make a record.
type recordParts int

const (
	topicPart recordParts = 1 << iota
	partitionPart
	offsetPart
	valuePart
	allParts = topicPart | partitionPart | offsetPart | valuePart
)

var partByName = map[string]recordParts{
	"topic": topicPart, "topicname": topicPart, "partition": partitionPart, "partitionid": partitionPart,
	"offset": offsetPart, "value": valuePart, "payload": valuePart,
}

// completesRecord reports whether some object in v has the parts that the objects around it lack.
// For example, kafkajs has {topic, partition, message: {offset, value}}.
func completesRecord(v any, found recordParts) bool {
	var children []any
	switch v := v.(type) {
	case []any:
		children = v
	case map[string]any:
		for name, child := range v {
			found |= partByName[strings.ReplaceAll(strings.ToLower(name), "_", "")]
			children = append(children, child)
		}
	}
	return found == allParts || slices.ContainsFunc(children, func(child any) bool { return completesRecord(child, found) })
}
