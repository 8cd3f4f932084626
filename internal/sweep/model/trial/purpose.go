package trial

// A Purpose is what a run is for.
type Purpose string

const (
	Test    Purpose = ""        // a run of a cell
	Confirm Purpose = "confirm" // a later run of a cell that has broken or stalled
	Learn   Purpose = "learn"   // a run without faults for the baseline
	Control Purpose = "control" // a run without faults with a part of the input or a longer wait, with which a cell is compared
	Single  Purpose = "single"  // fencepost run. It may share its broker with others, and has no time limit for a program that ends

	// The experiments.
	RestartIdle   Purpose = "restart-idle"
	Shrink        Purpose = "shrink"
	ControlShrink Purpose = "control-shrink"
)

// IsExperiment reports whether the run only explains the bug of a cell.
func (p Purpose) IsExperiment() bool { return p == RestartIdle || p == Shrink || p == ControlShrink }

// AbortsOrphans reports whether the sweep may abort the transactions of a dead process, to save the wait for their timeout.
// That abort can itself lose records, because Flink commits such transactions after its restart. So a bug is confirmed without it.
func (p Purpose) AbortsOrphans() bool { return p != Confirm }
