package cell

// A FaultClass groups the faults that a program has to handle alike, such as all that stop it.
type FaultClass string

// The classes.
const (
	ClassStop          FaultClass = "a stop or handover"
	ClassFailure       FaultClass = "a failed call or write"
	ClassPause         FaultClass = "a paused instance"
	ClassBadInput      FaultClass = "bad input"
	ClassEqualRequests FaultClass = "two equal requests at once"
	ClassTwoRequests   FaultClass = "two requests at once"
	ClassTwoInstances  FaultClass = "a start of two instances"
	ClassNone          FaultClass = "no fault"
)
