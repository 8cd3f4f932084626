package kinds

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"
)

// unitsOf returns n units of one topic. describe returns the fields of each as name=value, and the steps of its path as >step.
func unitsOf(n int, describe func(i int) string) (all []Unit) {
	for i := range n {
		u := Unit{Source: "events", Fields: map[string]string{"id": fmt.Sprint("e-", i)}, Results: map[string]string{}}
		for word := range strings.FieldsSeq(describe(i)) {
			name, value, _ := strings.Cut(strings.ReplaceAll(word, "~", " "), "=")
			switch {
			case word[0] == '>':
				u.Path = append(u.Path, word[1:])
			case word[0] == '@':
				u.Source = word[1:]
			case word == "?":
				u.IsUntraced = true
			case word[0] == '+':
				u.Results[name[1:]] = value
			default:
				u.Fields[name] = value
			}
		}
		all = append(all, u)
	}
	return all
}

func cycle(i int, values ...string) string { return values[i%len(values)] }

func when(is bool, then, otherwise string) string {
	return map[bool]string{true: then, false: otherwise}[is]
}

func TestChoose(t *testing.T) {
	for name, c := range map[string]struct {
		describe func(int) string
		want     []string
		data     string
	}{
		"one handler":    {func(i int) string { return fmt.Sprint(">ledger cents=", i%3) }, []string{"1:  (20)"}, ""},
		"a rare value":   {func(i int) string { return ">ledger art=" + when(i%9 == 8, "refund", "payment") }, []string{"1: art=payment (18)", "8: art=refund (2)"}, ""},
		"a header":       {func(i int) string { return ">ledger header~x=" + cycle(i, "a", "b", "c") }, []string{"1: header x=b (7)", "2: header x=c (6)", "3: header x=a (7)"}, ""},
		"even types":     {func(i int) string { return ">ledger type=" + cycle(i, "o.v1.a", "o.v1.b", "o.v1.c") }, []string{"1: type=o.v1.b (7)", "2: type=o.v1.c (6)", "3: type=o.v1.a (7)"}, ""},
		"even customers": {func(i int) string { return ">ledger who=" + cycle(i, "ana", "bo", "cem") }, []string{"1:  (20)"}, "who"},
		"a rare user":    {func(i int) string { return ">ledger userName=" + when(i%9 == 8, "bo", "ana") }, []string{"1:  (20)"}, "userName"},
		"the name of an id": {func(i int) string {
			return fmt.Sprintf(">ledger who=%s p=p-%d", cycle(min(i, 2), "ana", "bo", "cem"), min(i, 2))
		}, []string{"1:  (20)"}, "who"},
		"the key":         {func(i int) string { return fmt.Sprintf(">ledger key=%s who=%[1]s", cycle(i, "ana", "bo")) }, []string{"1:  (20)"}, "key who"},
		"too many values": {func(i int) string { return ">ledger art=" + string(rune('a'+max(0, i-11))) }, []string{"1:  (20)"}, "art"},
		"numeric types":   {func(i int) string { return fmt.Sprint(">ledger type=", 1+i%3) }, []string{"1: type=2 (7)", "2: type=3 (6)", "3: type=1 (7)"}, ""},
		"many numbers":    {func(i int) string { return fmt.Sprint(">ledger type=", i%10) }, []string{"1:  (20)"}, "type"},
		"numbered events": {func(i int) string { return fmt.Sprint(">ledger event=", i) }, []string{"1:  (20)"}, ""},
		"ids of events":   {func(i int) string { return fmt.Sprint(">ledger event=e-", i%3) }, []string{"1:  (20)"}, ""},
		"mixed versions": {func(i int) string {
			return ">ledger t=" + when(i < 18, "o.paid.v1", cycle(i, "o.sent.v1", "o.lost.v2"))
		}, []string{"1: t=o.paid.v1 (18)", "18: t=o.sent.v1 (1)", "19: t=o.lost.v2 (1)"}, ""},
		"a long type": {func(i int) string { return ">ledger type=" + when(i < 19, "a", "shop.PaymentWasReceivedFromCustomer") }, []string{"1: type=a (19)", "19: type=shop.PaymentWasReceivedFromCustomer (1)"}, ""},
		"the rest of a type": {func(i int) string {
			return when(i > 17, ">bank type=b", when(i == 7, ">ledger >reviews", ">ledger")+" type=a")
		}, []string{"1: type=a (17)", "18: type=b (2)", "7:  (1)"}, ""},
		"two versions":    {func(i int) string { return ">ledger v=" + when(i == 5, "2", "1") }, []string{"1: v=1 (19)", "5: v=2 (1)"}, ""},
		"a path":          {func(i int) string { return when(i == 7, ">reviews", ">ledger") }, []string{"1:  (19)", "7:  (1)"}, ""},
		"a part of one":   {func(i int) string { return when(i == 7, ">ledger", ">ledger >seen") }, []string{"1:  (19)", "7:  (1)"}, ""},
		"a path by value": {func(i int) string { return when(i > 17, ">bank t=out", ">ledger t=in") }, []string{"1: t=in (18)", "18: t=out (2)"}, ""},
		"shared ids":      {func(i int) string { return when(i < 16, ">ledger t=in", "? t="+cycle(i, "in", "out")) }, []string{"1: t=in (18)", "17: t=out (2)"}, ""},
		"a topic":         {func(i int) string { return ">ledger " + when(i == 0, "@returns", "") }, []string{"1:  (19)", "0:  (1)"}, ""},
		"a shape":         {func(i int) string { return ">ledger " + when(i == 4, "coupon=x", "") }, []string{"1: ... (19)", "4: ... (1)"}, ""},
		"lists and maps": {func(i int) string {
			return fmt.Sprintf(">ledger items[%d].sku=%s by.u%d=x", i%3, cycle(i, "a", "b"), i)
		}, []string{"1:  (20)"}, ""},
		"an output": {func(i int) string { return ">ledger +status=" + when(i == 6, "declined", "paid") }, []string{"1:  (19)", "6:  (1)"}, ""},
		"a secret":  {func(i int) string { return ">ledger password=" + when(i == 6, "abc", "def") }, []string{"1: ... (19)", "6: ... (1)"}, ""},
		"no combinations": {
			func(i int) string { return ">ledger a=" + cycle(i, "x", "y") + " b=" + cycle(i/2, "x", "y") }, []string{"1: a=y (10)", "2: a=x (10)"}, "",
		},
		"a record that is filtered out covers no value": {
			func(i int) string { return when(i == 2, "", ">ledger ") + "t=" + when(i == 2 || i == 9, "b", "a") },
			[]string{"1: t=a (18)", "2:  (1)", "9:  (1)"}, "",
		},
	} {
		t.Run(name, func(t *testing.T) {
			choice := Choose(unitsOf(20, c.describe), []int{1}, 0)
			var got []string
			for _, k := range choice.Kinds {
				label := k.Label
				if label != "" && !strings.Contains(label, "=") { // a phrase, which names only the field
					savedtext.Check(t, fmt.Sprint("unit ", k.Unit), label)
					label = "..."
				}
				got = append(got, fmt.Sprintf("%d: %s (%d)", k.Unit, label, len(k.Members)))
			}
			if diff := cmp.Diff(c.want, got); diff != "" || strings.Join(choice.Data, " ") != c.data {
				t.Errorf("the data is %q; kinds (-want +got):\n%s", choice.Data, diff)
			}
		})
	}
}

// TestChooseCoversAll has a chosen unit for each path and each value, and the same choice each time.
func TestChooseCoversAll(t *testing.T) {
	tier.Check(t, func(t *rapid.T) {
		word := func(prefix string) string {
			return prefix + rapid.SampledFrom([]string{"a", "b", "c", "d"}).Draw(t, prefix)
		}
		units := unitsOf(rapid.IntRange(32, 60).Draw(t, "n"), func(int) string { return strings.Join([]string{word(">"), word("x="), word("y=")}, " ") })
		choice := Choose(units, []int{1}, 12)
		for i, u := range units {
			for _, isAlike := range []func(Unit) bool{
				func(o Unit) bool { return o.Path[0] == u.Path[0] }, func(o Unit) bool { return o.Fields["x"] == u.Fields["x"] }, func(o Unit) bool { return o.Fields["y"] == u.Fields["y"] },
			} {
				if !slices.ContainsFunc(choice.Kinds, func(k Kind) bool { return isAlike(units[k.Unit]) }) {
					t.Fatalf("no kind covers %+v", u)
				}
			}
			if units[choice.Kinds[choice.Of[i]].Unit].Path[0] != u.Path[0] {
				t.Fatalf("unit %d has a kind with another path", i)
			}
		}
		if diff := cmp.Diff(choice, Choose(units, []int{1}, 12)); diff != "" || len(choice.Kinds) > 10 {
			t.Fatalf("%d kinds; a second choice differs:\n%s", len(choice.Kinds), diff)
		}
	})
}

func TestManyTypes(t *testing.T) {
	c := Choose(unitsOf(20, func(i int) string { return ">ledger type=" + string(rune('a'+i%15)) }), []int{1}, 0)
	if len(c.Kinds) != 15 || c.Data != nil {
		t.Errorf("%d kinds, and %q is data; want one for each of 15 types", len(c.Kinds), c.Data)
	}
}
