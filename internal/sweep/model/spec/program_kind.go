package spec

// A ProgramKind says how a program gets its work, and whether it ends.
type ProgramKind uint8

// The kinds of programs.
const (
	Ends        ProgramKind = iota // it does its work and exits, as a script that produces some records
	Service                        // it keeps running, and its input is Kafka records, if it has any
	Application                    // it keeps running, and its input is HTTP requests
)

// KeepsRunning reports whether the sweep has to stop such a program.
func (k ProgramKind) KeepsRunning() bool { return k != Ends }

// PresumedKind returns the kind that the description of a program suggests. A presumed service may turn out to end by itself.
func (p *Program) PresumedKind() ProgramKind {
	switch {
	case p.Requests != "":
		return Application
	case p.MayServe():
		return Service
	}
	return Ends
}
