// Package lifecycle has the states of an instance of a program, and says how each of its processes has ended.
package lifecycle

// A State is the state of an instance.
type State string

// An instance begins as Down. After Killed, Stopped, Exited or Finished, stage.Instance.Bury makes it Down again.
const (
	Down     State = ""
	Running  State = "running"
	Paused   State = "paused"
	Killed   State = "killed"
	Stopped  State = "stopped"  // by SIGTERM
	Exited   State = "exited"   // by itself
	Finished State = "finished" // it has exited because it had nothing left to do
)

// IsAlive reports whether an instance in this state has a process, which may be paused.
func (s State) IsAlive() bool { return s == Running || s == Paused }

// A Life is one process of an instance. Its index in trace.State.Lives is Index.
type Life struct {
	Index    int
	End      State // Killed, Stopped, Exited or Finished; "" if it lived to the end of the run
	ExitCode int
	Stubborn bool `json:",omitempty"` // it has ignored SIGTERM
}
