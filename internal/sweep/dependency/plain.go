package dependency

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/address"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

// This file decides whether a database gets a plain proxy in place of copies; see database.Engine.IsOptional.

// isAskedFor reports whether the user wants copies of this database in any case.
func (s *Server) isAskedFor() bool { return slices.Contains(s.options.Copies, s.spec.Name) }

// choosePlain returns why the user's flags ask for a plain proxy, or "".
func (s *Server) choosePlain() string {
	switch e := engineOf(address.Split(s.spec.URL)); {
	case (e == nil || !e.IsOptional) && !s.spec.IsRedis() || s.isAskedFor():
		return ""
	case s.spec.BelongsToRun():
		return "the URL has a placeholder. To get one, add --copy " + s.spec.Name
	case s.options.HasCommands && s.spec.IsRedis():
		return fmt.Sprintf("the sweep has --effects or --setup. To get one, add --require-copy %s, or --copy %[1]s to compare its keys, too", s.spec.Name)
	case s.options.HasCommands:
		return "the sweep has --effects or --setup. To get one, add --copy " + s.spec.Name
	case s.spec.IsRedis():
		return s.options.WhySharedRedis
	}
	return ""
}

// openUnlessPlain returns nil if the database gets a plain proxy.
func (s *Server) openUnlessPlain(ctx context.Context, e *database.Engine, a address.Address) (upstream, error) {
	if s.whyPlain != "" {
		return nil, nil
	}
	u, err := s.openDatabase(ctx, e, a)
	if !e.IsOptional || s.isAskedFor() {
		return u, err
	}
	denied, isDenied := errors.AsType[database.DeniedError](err)
	login, isLogin := errors.AsType[database.LoginError](err)
	switch {
	case isDenied:
		s.whyPlain = denied.Why
	case isLogin && s.options.AllowForeignWrites:
		s.whyPlain = login.Why
	case isLogin:
		return nil, fmt.Errorf("%w. The sweep needs a login to copy the database. With --allow-foreign-writes it makes no copy, and all runs write to your real database", err)
	default:
		return u, err
	}
	return nil, nil
}

// NoCopy returns a note if all runs write to the user's database through a plain proxy.
func (s *Server) NoCopy() []string { return s.noCopy.list() }

// SharedWarning returns the warning that Open has given if all runs share a database of a kind that can be copied, or "".
func (s *Server) SharedWarning() string { return s.sharedWarning }

// warnIfShared warns of a plain proxy to a database that does not belong to a run. For Redis, package realdata does that.
func (s *Server) warnIfShared() {
	if s.whyPlain != "" && !s.spec.IsRedis() && !s.spec.hasOwnServer() && !placeholder().MatchString(address.Split(s.spec.URL).Path) {
		a := address.Split(s.spec.URL)
		s.sharedWarning = s.noCopy.add("plain", fmt.Sprintf("all runs write to your real database at %s, and its tables are not compared. There is no copy, because %s",
			a.Host+a.Path, s.whyPlain))
	}
}
