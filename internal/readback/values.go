package readback

import (
	"encoding/json"
	"fmt"
)

// AnyPartition as the partition of a record that is to be written lets its key decide.
const AnyPartition = -1

// RecordsOf returns a record for each value, see kafkatest.Broker.Write.
func RecordsOf(values []any) (records []Record, err error) {
	for i, value := range values {
		r := Record{Partition: AnyPartition}
		switch v := value.(type) {
		case nil:
		case Record:
			r = v
		case *Record:
			r = *v
		case []byte:
			r.Value = v
		case string:
			r.Value = []byte(v)
		default:
			if r.Value, err = json.Marshal(v); err != nil {
				return nil, fmt.Errorf("record %d: %w", i+1, err)
			}
		}
		records = append(records, r)
	}
	return records, nil
}
