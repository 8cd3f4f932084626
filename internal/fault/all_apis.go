package fault

import "slices"

// AllAPIs as Rule.API lets a rule apply to the requests of every API.
const AllAPIs int16 = -1

// allAPIsWord is AllAPIs as a rule spells it.
const allAPIsWord = "*"

// checkAllAPIs returns an error if the rule's action means nothing for some APIs. t is the API's token.
func (p *parser) checkAllAPIs(t token) error {
	want := ""
	switch {
	case p.rule.Action == Error:
		want = "one API, because each has errors of its own; drop, disconnect and delay work with *"
	case p.rule.Action == Move:
		want = "an api with partitions, a group or a transaction; crash works with *"
	case p.rule.Action == Outage:
		want = "produce, or disconnect with for=DURATION"
	case p.rule.Action == Lag:
		want = "fetch, or delay DURATION"
	case p.rule.Action == Hide, p.rule.Action == Nack:
		want = "produce"
	case p.rule.Lose:
		return p.fail(t, "crash lose does not work with *", "produce, or crash without lose", "")
	default:
		return nil
	}
	return p.fail(t, p.rule.Action.String()+" does not work with *", want, "")
}

// produceKeys are the conditions that need one API, because they are about batches and offsets. With AllAPIs, any other
// condition matches the requests that have such a value.
var produceKeys = []string{"attempt", "batch", "acks", "sequence", "offset"}

// checkKey returns an error if a condition cannot match requests of the rule's API. t is the key's token.
func (p *parser) checkKey(t token, k *key) error {
	want := k.needs(&p.rule)
	switch {
	case want == "":
		return nil
	case p.rule.API != AllAPIs:
		return p.fail(t, k.name+" can never match "+p.rule.Phase.String()+" "+p.rule.api(), want, "")
	case slices.Contains(produceKeys, k.name):
		return p.fail(t, k.name+" does not work with *", want, "")
	}
	return nil
}

// covers reports whether the rule is for an API.
func (r *Rule) covers(api int16) bool { return r.API == api || r.API == AllAPIs }
