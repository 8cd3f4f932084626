package compare

import (
	"fmt"
	"testing"
)

// BenchmarkCompare learns a topic with 10,000 records, and judges a run that has lost one.
func BenchmarkCompare(b *testing.B) {
	var values []string
	var outputs []Record
	for i := range 10_000 {
		values = append(values, fmt.Sprintf(`{"id": "o-%d", "customer": "c-%d", "cents": %d}`, i, i%50, 1000+7*i))
		outputs = append(outputs, Record{Value: fmt.Appendf(nil, `{"order": "o-%d", "cents": %d}`, i, 1000+7*i)})
	}
	input, usual, faulty := index(values...), Run{"invoices": outputs}, Run{"invoices": outputs[1:]}
	b.ReportAllocs()
	for b.Loop() {
		r, err := NewReference(Rules{Input: input}, usual, usual)
		if err != nil || !Has(r.Compare(faulty), Lost) || r.CompareFields(faulty) != nil {
			b.Fatal("want only a loss; error:", err)
		}
	}
}
