package dependency

import (
	"fmt"

	"github.com/fencepostmq/fencepost/internal/text"
)

// This file handles a copy of Redis that can do less than the original. Most programs never notice, because they use none of its modules.

// A LackingError says that the program has used a command that its copy of Redis lacks.
type LackingError struct{ text string }

func (e *LackingError) Error() string { return e.text }

func (e *exchanges) failForLack(command string) {
	why := "which your server has and the redis-server in the PATH lacks"
	if modules := e.handler.redis.original.LackingModules(); modules != "" {
		why = "and " + modules
	}
	const remedy = "Put a redis-server like yours into the PATH, or start one for each run: see fencepost docs databases#redis-with-your-own-commands"
	e.setErr(&LackingError{fmt.Sprintf("%s: the program uses %s, %s. %s", e.name(), command, why, remedy)})
}

// checkScriptError finds a module's command in a script, which only the response shows.
func (e *exchanges) checkScriptError(response []byte) {
	own := e.handler.redis
	if own == nil || own.original.LackingModules() == "" {
		return
	}
	if unknownInScript().Match(response) {
		e.failForLack("an unknown command in a script")
	}
}

// unknownInScript does not match the error for a command outside a script, which is in lower case.
var unknownInScript = text.Regexp(`-ERR [^\r]*Unknown (?:Redis )?command`)
