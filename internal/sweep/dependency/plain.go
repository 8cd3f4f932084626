package dependency

import (
	"context"
	"fmt"
	"net"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/address"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file has the two ways in which a user asks for a database server itself, behind a plain proxy: a placeholder, and HOST:PORT.

// isUsersOwn reports whether the user gives each run a server or a database of its own, and the runs use that without a copy.
func (s *Server) isUsersOwn() bool {
	a := address.Split(s.spec.URL)
	if !s.spec.hasOwnServer() && !placeholder().MatchString(a.Path) {
		return false // a placeholder elsewhere, as in ?client_name={run}, leaves all runs in one database
	}
	if slices.Contains(s.options.Copies, s.spec.Name) {
		return false // only the data of a copy is compared
	}
	if e := engineOf(a); e != nil {
		return !e.CopiesDatabaseOfRun
	}
	return s.spec.IsRedis()
}

// checkHiddenDatabase looks for a server that could be copied, if its URL said what it is. Only HOST:PORT may name such a server.
func (s *Server) checkHiddenDatabase(ctx context.Context, server tcpServer) error {
	if server.address.DefaultPort() != "" {
		return nil
	}
	e := findEngine(func(e *database.Engine) bool { return server.speaks(ctx, e, probeTimeout) })
	if e == nil {
		return nil
	}
	remedy := fmt.Sprintf("Each run gets a copy with --dependency %[1]s=%[2]s://USER@%[3]s/DATABASE; {%[1]s.host} and {%[1]s.port} are then the proxy's",
		s.spec.Name, e.Schemes[0], net.JoinHostPort(server.host()))
	if scheme := server.address.Scheme; scheme != "" {
		return fmt.Errorf("%s: the server is %s, but the scheme %q does not say so. %s", s.spec.Name, e.Name, scheme, remedy)
	}
	s.warnings.add("plain", fmt.Sprintf("the server is %s. With HOST:PORT, all runs share its real database, and write to it. %s", e.Name, remedy))
	return nil
}

// flagsForServer returns the flags that give the program the same URL, and the server itself behind it. They have no password.
func (s Spec) flagsForServer() string {
	a, name := address.Split(s.URL), s.Name+"_SERVER"
	server := net.JoinHostPort(a.HostPort())
	a.Host, a.Params = "{"+name+"}", nil
	if a.User != "" {
		a.User = "USER:PASSWORD@"
	}
	return text.Printable(text.ShellLine("--dependency", name+"="+server, "--env", s.Name+"="+a.String()))
}
