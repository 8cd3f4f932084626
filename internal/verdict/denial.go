package verdict

// NoteDenial records the last request that the ACLs have denied, or "". Without any batch, that explains a wrong count.
func NoteDenial(r *Report, request string) {
	if request == "" || r.Produced() {
		return
	}
	r.denial = "the ACLs have denied " + request
	for i := range r.Topics {
		for n, f := range r.Topics[i].Findings {
			if f.Kind == WrongCount {
				r.Topics[i].Findings[n].Advice, r.Topics[i].Findings[n].AdviceInGo = "", ""
			}
		}
	}
}

// Denial returns a clause about the denial that probably explains why no batch has arrived, or "".
func Denial(r *Report) string { return r.denial }
