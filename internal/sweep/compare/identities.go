package compare

import "fmt"

// identities expects each identity in as many outputs as without faults. If a program makes new ids in each run, it
// expects as many different ones, each as often.
type identities struct {
	part      Part
	index     *Index
	ids       []string // in the order of their first output
	counts    map[string]int
	most      int // the highest count
	anonymous int // outputs without the part
}

func countIdentities(part Part, outputs []Record) *identities {
	x := &identities{part: part, counts: make(map[string]int, len(outputs))}
	for i := range outputs {
		id, ok := part(&outputs[i])
		if !ok {
			x.anonymous++
			continue
		}
		x.counts[string(id)]++
		if x.counts[string(id)] == 1 {
			x.ids = append(x.ids, string(id))
		}
		x.most = max(x.most, x.counts[string(id)])
	}
	return x
}

// expectIdentities expects the identities of run a. If run b does not meet that, problem says how.
func expectIdentities(part Part, index *Index, a, b []Record) (x *identities, problem string) {
	x = countIdentities(part, a)
	x.index = index
	d := differences{}
	x.compare(b, d)
	for _, kind := range Kinds {
		if f := d[kind]; f != nil && len(f.Subjects) > 0 {
			return x, fmt.Sprintf("%q is in more records in one run than in the other", f.Subjects[0].Name)
		} else if f != nil {
			return x, fmt.Sprintf("%d records in one run and %d in the other, with different identities", len(a), len(b))
		}
	}
	return x, ""
}

func (x *identities) compare(outputs []Record, d differences) {
	run := countIdentities(x.part, outputs)
	d.count(x.anonymous, run.anonymous)
	var missing, fresh []string
	for _, id := range x.ids {
		switch want, got := x.counts[id], run.counts[id]; {
		case got == 0:
			missing = append(missing, id)
		case got < want:
			d.name(Lost, x.subject(id))
		case got > want:
			d.name(Duplicated, x.subject(id))
		}
	}
	for _, id := range run.ids {
		if x.counts[id] == 0 {
			fresh = append(fresh, id)
			if run.counts[id] > x.most {
				d.name(Duplicated, x.subject(id))
			}
		}
	}
	switch {
	case len(fresh) == 0:
		x.nameAll(d, Lost, missing)
	case len(missing) == 0:
		x.nameAll(d, Unexpected, fresh)
	default: // the ids differ from run to run
		d.count(len(missing), len(fresh))
	}
}

func (x *identities) nameAll(d differences, kind Kind, ids []string) {
	for _, id := range ids {
		d.name(kind, x.subject(id))
	}
}

func (x *identities) subject(id string) Subject {
	return Subject{Name: id, Input: x.index.Find(id)}
}
