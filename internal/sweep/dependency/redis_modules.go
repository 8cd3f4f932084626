package dependency

import (
	"fmt"

	"github.com/fencepostmq/fencepost/internal/text"
)

// This file handles a copy of Redis that can do less than the original. Most programs never notice, because they use none of its modules.

// A LackingError says that the program has used a command that its copy of Redis lacks.
type LackingError struct {
	Server *Server
	text   string
}

func (e *LackingError) Error() string { return e.text }

func (e *exchanges) failForLack(command string) {
	why := "which your server has and the redis-server in the PATH lacks"
	if modules := e.handler.redis.original.LackingModules(); modules != "" {
		why = "and " + modules
	}
	e.setErr(&LackingError{e.handler.proxy.server, fmt.Sprintf("%s: the program uses %s, %s; see fencepost docs databases#redis", e.name(), command, why)})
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

// MayGiveUpCopies reports whether the copies of a Redis lack a module, and the user has not asked for them.
func (s *Server) MayGiveUpCopies() bool {
	copied, ok := s.upstream.(redisServer)
	return ok && copied.original.LackingModules() != "" && !s.isAskedFor()
}

// GiveUpCopies lets all later runs use the original. It needs MayGiveUpCopies, and no run may be going on.
func (s *Server) GiveUpCopies() {
	copied := s.upstream.(redisServer)
	s.upstream, s.whyPlain = copied.tcpServer, copied.original.LackingModules()
}
