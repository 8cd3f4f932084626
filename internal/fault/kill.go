package fault

import "errors"

// ErrNoProgram is returned for a rule with the action kill if Injector.Kill is not set.
var ErrNoProgram = errors.New("kill needs a program after --, and has to be given at the start or with --service; in Go, the option OnKill. Windows cannot do it")
