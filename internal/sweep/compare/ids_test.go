package compare

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// A shop has the orders o-01 to o-12, and then the payments p-51 to p-62 of some.
type shop struct {
	isPaid func(order int) bool
}

var (
	mostPaid = shop{func(order int) bool { return order%4 != 0 }}
	fewPaid  = shop{func(order int) bool { return order%4 == 3 }}
	allPaid  = shop{func(int) bool { return true }}
)

const shopOrders = 12

func customerOf(order int) string { return []string{"ann", "bob", "cem"}[order%3] }

func (s shop) index() *Index {
	var orders, payments []Input
	for n := 1; n <= shopOrders; n++ {
		order := fmt.Sprintf(`{"id": "o-%02d", "customer": %q, "cents": %d}`, n, customerOf(n), 137*n)
		orders = append(orders, Input{Topic: "orders", Record: Record{Value: []byte(order)}})
		if s.isPaid(n) {
			payment := fmt.Sprintf(`{"id": "p-%d", "order": "o-%02d", "cents": %d}`, 50+n, n, 137*n)
			payments = append(payments, Input{Topic: "payments", Record: Record{Value: []byte(payment)}})
		}
	}
	return NewIndex(append(orders, payments...))
}

// rows returns the text of a table for tableOf. The templates are for a paid order and for another one, and may be "".
// They may have ORDER, CUSTOMER and PAYMENT. changes has other templates for some orders.
func (s shop) rows(paid, unpaid string, changes map[int]string) string {
	var rows []string
	for n := 1; n <= shopOrders; n++ {
		row := unpaid
		if s.isPaid(n) {
			row = paid
		}
		if changed, ok := changes[n]; ok {
			row = changed
		}
		rows = append(rows, strings.NewReplacer("ORDER", fmt.Sprintf("o-%02d", n), "CUSTOMER", customerOf(n), "PAYMENT", fmt.Sprint("p-", 50+n)).Replace(row))
	}
	return strings.Join(slices.DeleteFunc(rows, func(row string) bool { return row == "" }), "; ")
}

func TestSharedIDs(t *testing.T) {
	const (
		view, paid, unpaid = "id key, customer, payment", "ORDER CUSTOMER PAYMENT", "ORDER CUSTOMER NULL"
		mails, mail        = "n:serial key, order_id", "1 ORDER"
		twoMails           = mail + "; " + mail
	)
	type changes = map[int]string
	for _, c := range []struct {
		name, columns, paid, unpaid string
		changes                     changes
		want                        string
	}{
		{"a missing row", view, paid, unpaid, changes{7: ""}, "lost t p-57,o-07"},
		{"a missing row of an unpaid order", view, paid, unpaid, changes{4: ""}, "lost t o-04"},
		{"a row without its payment", view, paid, unpaid, changes{7: unpaid}, "lost t p-57; wrong value t o-07"},
		{"a missing row that has no payment's id", "id key, customer", "ORDER CUSTOMER", "ORDER CUSTOMER", changes{7: ""}, "lost t o-07"},
		{"the same of an unpaid order", "id key, customer", "ORDER CUSTOMER", "ORDER CUSTOMER", changes{4: ""}, "lost t o-04"},
		{"a missing row that only the payment writes", "order_id key, payment", "ORDER PAYMENT", "", changes{7: ""}, "lost t p-57"},
		{"a second mail", mails, mail, mail, changes{7: twoMails}, "duplicated t o-07"},
		{"a second mail of an unpaid order", mails, mail, mail, changes{4: twoMails}, "duplicated t o-04"},
		{"a missing mail and a second one", mails, mail, mail, changes{3: "", 7: twoMails}, "lost t o-03; duplicated t o-07"},
		{"a log that lacks an order and repeats its payment", "order_id, payment", "ORDER NULL; ORDER PAYMENT", "ORDER NULL",
			changes{7: "ORDER PAYMENT; ORDER PAYMENT"}, "lost t o-07; duplicated t p-57"},
	} {
		for name, s := range map[string]shop{"most paid": mostPaid, "few paid": fewPaid} {
			t.Run(c.name+"/"+name, func(t *testing.T) {
				columns, x := columnsOf(c.columns), s.index()
				usual := tableOf(columns, s.rows(c.paid, c.unpaid, nil))
				r, err := NewReference(Rules{Input: x, Tables: map[string][]Column{TableSink.Named("t"): columns}}, usual, usual)
				if err != nil {
					t.Fatal(err)
				}
				findings := r.Compare(tableOf(columns, s.rows(c.paid, c.unpaid, c.changes)))
				if got := strings.ReplaceAll(summary(findings), TableSink.Named("t"), "t"); got != c.want {
					t.Errorf("got  %s\nwant %s", got, c.want)
				}
				for _, f := range findings {
					for _, subject := range f.Subjects {
						if f.Kind != WrongValue && x.Name(subject.Input) != subject.Name {
							t.Errorf("%s belongs to the record %s", subject.Name, x.Name(subject.Input))
						}
					}
				}
			})
		}
	}
}

func TestRowWithNumberLacksItsPayment(t *testing.T) {
	x := index(`{"id": 1001}`, `{"id": 1002}`, `{"id": "p-51", "order": 1001}`, `{"id": "p-52", "order": 1002}`)
	columns := columnsOf("id:int key, payment")
	usual := tableOf(columns, "1001 p-51; 1002 p-52")
	r, err := NewReference(Rules{Input: x, Tables: map[string][]Column{TableSink.Named("t"): columns}}, usual, usual)
	if err != nil {
		t.Fatal(err)
	}
	const want = `lost p-52; payment 1002 NULL "p-52"`
	if got := describeRows(x, r.Compare(tableOf(columns, "1001 p-51; 1002 NULL"))); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestPaymentBeforeItsOrder(t *testing.T) {
	var input []Input
	for i, value := range []string{`{"id": "o-1", "cents": 500}`, `{"id": "p-2", "order": "o-2"}`, `{"id": "o-2", "cents": 700}`} {
		input = append(input, Input{Topic: []string{"orders", "payments"}[i%2], Record: Record{Value: []byte(value)}})
	}
	x := NewIndex(input)
	if got := x.TopicOf(Subject{Name: "o-2", Input: 1, Shared: true}); got != "orders" {
		t.Errorf("o-2 belongs to %s, want orders", got)
	}
	if got := x.Label(2); got != (Label{Value: "o-2"}) {
		t.Errorf("the order has the label %+v, want its id", got)
	}
}
