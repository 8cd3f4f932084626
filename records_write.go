package fencepost

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/fencepostmq/fencepost/internal/recordfile"
)

// AnyPartition as the partition of a Record lets its key decide.
const AnyPartition = recordfile.AnyPartition

// Write writes one record for each value. A []byte or a string stays as it is, nil is null, a Record is written with its key,
// headers and partition, and everything else becomes JSON. No fault rule applies to the records, and the verdict does not
// count them.
func (b *Broker) Write(ctx context.Context, topic string, values ...any) error {
	records, err := recordsOf(values)
	if err == nil {
		_, err = b.write(ctx, topic, records)
	}
	return err
}

func recordsOf(values []any) (records []Record, err error) {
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
