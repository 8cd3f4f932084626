package realdata

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/address"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file has what the user is told about the servers.

// sharedInUse returns the servers to which the program has connected, and whose data all runs share.
func (x *Index) sharedInUse() []*server {
	return x.filter(func(s *server) bool { return s.isConnected && s.isShared() })
}

// Untested returns a phrase for each database to which the program has connected, and of which nothing is compared.
func (x *Index) Untested() (phrases []string) {
	for _, s := range x.sharedInUse() {
		if s.product != nil && !x.mayBeCompared(s) {
			phrases = text.AppendNew(phrases, "nothing in "+s.title()+" was compared")
		}
	}
	return phrases
}

func (x *Index) mayBeCompared(s *server) bool {
	isAPI := s.dependency != nil && s.dependency.Kind() == dependency.HTTP
	return x.program.HasEffects || isAPI && x.program.HasCalls
}

// Explain puts the servers that all runs share before an error, because a run may have found there what another has written.
func (x *Index) Explain(err error) error {
	var lines []string
	for _, s := range x.sharedInUse() {
		if s.product == nil {
			lines = text.AppendNew(lines, s.title())
		} else {
			lines = text.AppendNew(lines, s.title()+"; "+s.remedy())
		}
	}
	if lines == nil {
		return err
	}
	return fmt.Errorf("all runs share these servers, so a run may find there what another has written:\n  %s\n%w", strings.Join(lines, "\n  "), err)
}

// ReachableOriginals returns a warning for each copied dependency whose server --may-connect allows.
func (x *Index) ReachableOriginals(mayConnect []string) (warnings []string) {
	for _, s := range x.filter((*server).isCopied) {
		if i := slices.IndexFunc(mayConnect, s.mayBeAt); i >= 0 {
			warnings = append(warnings, fmt.Sprintf("with --may-connect %s, the program may reach the original of --dependency %s, and change it",
				text.Printable(mayConnect[i]), s.dependency.Spec().Name))
		}
	}
	return warnings
}

// title names the server, as in: Redis at 127.0.0.1:6379.
func (s *server) title() string {
	if s.product == nil {
		return text.Printable(s.server())
	}
	return s.product.name + " at " + text.Printable(s.server())
}

// remedy says how to keep the runs out of a database whose product is known.
func (s *server) remedy() string {
	if s.variable.isHidden && !s.variable.isPort {
		return "if the program prefers .env to its environment, remove " + text.Printable(s.variable.name) + " from that file"
	}
	if s.copiedAs != nil {
		return "to use the run's copy, add --env " + text.Printable(text.ShellWord(s.variable.name+"={"+s.copiedAs.Spec().Name+"}"))
	}
	if s.product.recipe != "" && !s.canBeCopied() {
		return "to give each run its own, " + s.product.recipe
	}
	name, url, before := s.variable.name, s.url, ""
	if s.dependency != nil {
		name = s.dependency.Spec().Name
	}
	if d := (dependency.Spec{URL: url}); !d.IsRedis() && (s.database == "" || !d.Kind().IsDatabase()) {
		url = s.exampleURL()
	}
	url = withLogin(url)
	if !strings.Contains(s.url, "://") || s.variable.isPort { // the program knows only the server
		name, before = "NAME", "let the program read its URL from a variable, and "
	}
	return "to give each run a copy, " + before + "add --dependency " + text.Printable(text.ShellWord(name+"="+url))
}

func (s *server) exampleURL() string {
	if s.product == redis && s.isSocket() {
		return "redis://localhost"
	}
	if s.product == redis {
		return "redis://" + s.server()
	}
	if s.isSocket() {
		return s.product.schemes[0] + "://USER@localhost/DATABASE"
	}
	return s.product.schemes[0] + "://USER@" + s.server() + "/DATABASE"
}

// withLogin adds a login to a URL of JDBC that has none. Spring has it in other settings, which the sweep does not read.
func withLogin(url string) string {
	a := address.Split(url)
	isUser := func(p string) bool { return strings.HasPrefix(p, "user=") }
	if a.IsJDBC() && a.User == "" && !slices.ContainsFunc(a.Params, isUser) {
		a.Params = append(a.Params, "user=USER", "password=PASSWORD")
	}
	return a.String()
}
