package realdata

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// This file has what --confine asks about a connection that has not been made.

// namesSocket reports whether the URL has the path of a unix socket, as in ?socket=/run/db.sock.
func (l location) namesSocket(path string) bool {
	return path != "" && (strings.Contains(l.url, path) || strings.Contains(l.url, url.QueryEscape(path)))
}

// IsOfSetup reports whether --setup has probably started a server: its port has been opened during the sweep.
func (w *Watch) IsOfSetup(c Connection) bool { return w.program.HasSetup && w.isNewServer(c) }

// DependencyAt returns the name of a dependency to whose server a connection leads, or "".
func (w *Watch) DependencyAt(ctx context.Context, c Connection) string {
	for _, s := range w.serversAt(ctx, c) {
		if s.dependency != nil {
			return s.dependency.Spec().Name
		}
	}
	return ""
}

// DatabaseAt returns the product to which a connection leads, and how each run gets its own. Both are "" unless it seems to be a database.
func (w *Watch) DatabaseAt(ctx context.Context, c Connection) (product, remedy string) {
	l, _ := identify(c)
	for _, s := range append(w.serversAt(ctx, c), &server{location: l}) {
		if s.product != nil {
			return s.product.name, w.remedy(s)
		}
	}
	return "", ""
}

// isRefused reports whether confinement keeps the program from the database of a variable.
func (p *Program) isRefused(s *server) bool {
	if !p.IsConfined || s.dependency != nil || s.product == inFile {
		return false
	}
	return !slices.ContainsFunc(p.MayConnect, s.mayBeAt)
}

// mayBeAt reports whether an entry of --may-connect may lead to the server. It goes by the port, because a host has many names.
func (l location) mayBeAt(entry string) bool {
	return strings.HasSuffix(entry, ":"+l.port) || l.isAtSocket(entry)
}

// ReachableOriginals returns a warning for each copied dependency whose server --may-connect allows.
func (w *Watch) ReachableOriginals() (warnings []string) {
	w.each(func(s *server) {
		i := slices.IndexFunc(w.program.MayConnect, s.mayBeAt)
		if i >= 0 && w.program.IsConfined && s.protection == copied {
			warnings = append(warnings, fmt.Sprintf("with --may-connect %s, the program may reach the original of %s, and change it", text.Printable(w.program.MayConnect[i]), s.source()))
		}
	})
	return warnings
}
