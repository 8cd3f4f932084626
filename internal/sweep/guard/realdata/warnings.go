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

// Warnings returns one for each database that the runs have used, or may have.
func (w *Watch) Warnings() (warnings []string) {
	w.each(func(s *server) {
		if s.isReal() && !w.isSeenUnused(s) {
			warnings = append(warnings, w.warning(s))
		}
	})
	return warnings
}

// CopiesTurnedOff returns a warning for each dependency that has no copy because of a command that does not name it. Warnings has none of them.
func (w *Watch) CopiesTurnedOff() (warnings []string) {
	w.each(func(s *server) {
		if s.protection == turnedOff {
			warnings = append(warnings, w.warning(s))
		}
	})
	return warnings
}

func (w *Watch) isSeenUnused(s *server) bool {
	if s.isConnected || !w.seesConnections || s.product == inFile {
		return false
	}
	return !s.hadClient || w.hasOtherClients(s)
}

// Untested returns a phrase for each database to which the program has connected, and of which nothing is compared.
func (w *Watch) Untested() (phrases []string) {
	w.each(func(s *server) {
		if s.isReal() && s.isConnected && !w.mayBeCompared(s) {
			phrases = text.AppendNew(phrases, "nothing in "+s.title()+" was compared")
		}
	})
	return phrases
}

func (w *Watch) mayBeCompared(s *server) bool {
	isAPI := s.dependency != nil && s.dependency.Kind() == dependency.HTTP
	return w.program.HasEffects || isAPI && w.program.HasCalls
}

// Explain puts the servers that all runs share before an error, because a run may have found there what another has written.
func (w *Watch) Explain(err error) error {
	var lines []string
	w.each(func(s *server) {
		switch {
		case !s.isConnected, s.isOfRun():
		case s.sharedWarning() != "":
			lines = append(lines, s.sharedWarning())
		case s.isReal(), s.protection == turnedOff:
			lines = text.AppendNew(lines, s.title()+"; "+w.remedy(s))
		default:
			lines = text.AppendNew(lines, s.title())
		}
	})
	if lines == nil {
		return err
	}
	return fmt.Errorf("all runs share these servers, so a run may find there what another has written:\n  %s\n%w", strings.Join(lines, "\n  "), err)
}

func (w *Watch) each(visit func(*server)) {
	if w == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, s := range w.servers {
		visit(s)
	}
}

// isReal reports whether the runs may have written to the user's data at a server.
func (s *server) isReal() bool {
	if s.copiedAs == nil {
		return s.isNamed
	}
	isWatched, _ := s.copiedAs.Bypass() // then the dependency warns, and a write ends the sweep
	return s.isNamed && !isWatched
}

// isOfRun reports whether each run has a database of its own at a server.
func (s *server) isOfRun() bool {
	return s.dependency != nil && (s.dependency.HasCopies() || s.dependency.Spec().BelongsToRun())
}

func (s *server) sharedWarning() string {
	if s.dependency == nil {
		return ""
	}
	return s.dependency.SharedWarning()
}

func (w *Watch) warning(s *server) string {
	risk := "Each run may write to your real data there"
	isPastProxies := s.dependency == nil && s.product != inFile
	if isPastProxies && !w.program.IsConfined {
		risk = "Without --confine, each run may write to your real data there"
	}
	switch {
	case s.sharedWarning() != "":
		return s.sharedWarning()
	case s.isConnected:
		return s.connectedText() + ". " + risk + "; " + w.remedy(s)
	}
	return fmt.Sprintf("%s names %s. %s; %s", s.source(), s.fullTitle(), risk, w.remedy(s))
}

func (s *server) connectedText() string {
	if s.source() == "" {
		return "the program connects to " + s.title()
	}
	if s.database == "" {
		return fmt.Sprintf("the program connects to %s, which %s names", s.title(), s.source())
	}
	return fmt.Sprintf("the program connects to %s, where %s names the database %q", s.title(), s.source(), s.database)
}

// source says where the URL is from, or returns "".
func (s *server) source() string {
	switch {
	case s.dependency != nil:
		return "--dependency " + s.dependency.Spec().Name
	case s.variable.isInFile:
		return text.Printable(s.variable.name) + " in .env"
	}
	return text.Printable(s.variable.name)
}

// title names the server, as in: Redis at 127.0.0.1:6379.
func (s *server) title() string {
	if s.product == nil {
		return text.Printable(s.server())
	}
	return s.product.name + " at " + text.Printable(s.server())
}

// fullTitle also names the database.
func (s *server) fullTitle() string {
	switch {
	case s.product == inFile:
		return fmt.Sprintf("the database %q", s.url)
	case s.database == "", s.product == redis:
		return s.title()
	}
	return fmt.Sprintf("the database %q of %s", s.database, s.title())
}

// remedy says how to keep the runs out of a database.
func (w *Watch) remedy(s *server) string {
	if s.variable.isHidden && !s.variable.isPort {
		return "if the program prefers .env to its environment, remove " + text.Printable(s.variable.name) + " from that file"
	}
	if s.copiedAs != nil && s.variable.name != "" {
		return "to use the run's copy, add --env " + text.Printable(text.ShellWord(s.variable.name+"={"+s.copiedAs.Spec().Name+"}"))
	}
	if s.copiedAs != nil {
		return fmt.Sprintf("give the program {%s} in place of that address, and any other database a --dependency of its own", s.copiedAs.Spec().Name)
	}
	if s.product == redis && s.dependency != nil && s.dependency.WhyNoCopy() != "" {
		return "there is no copy, because " + s.dependency.WhyNoCopy() + "; " + s.recipe()
	}
	if s.product == nil || s.product.recipe != "" && !s.canBeCopied() {
		return "to give each run its own, " + s.recipe()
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
	flags := "--dependency " + text.ShellWord(name+"="+url)
	if s.product.name != "PostgreSQL" && (w.program.HasSetup || w.program.HasEffects) {
		flags += " --copy " + name
	}
	return "to give each run a copy, " + before + "add " + text.Printable(flags)
}

func (s *server) recipe() string {
	if s.product == nil {
		return otherRecipe
	}
	return s.product.recipe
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
