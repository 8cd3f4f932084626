package project

import (
	"cmp"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/realdata"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file joins a server with a database whose setting has another prefix.
// For example, the services of a project share POSTGRES_HOST, and one of them has INVENTORY_DB_NAME.

// serverOf returns the parts of the database server whose host or port is in a setting.
func (p *Project) serverOf(s setting) (server parts, ok bool) {
	prefix, isPort := strings.CutSuffix(strings.ToUpper(s.name), "PORT")
	if m := hostName().FindStringSubmatch(s.name); m != nil {
		prefix = m[1]
	} else if !isPort {
		return parts{}, false
	}
	server = p.partsOf(prefix)
	return server, server.isDatabase()
}

// partsBeside returns the parts with the prefix of a database's name, such as INVENTORY_DB_USER.
func (p *Project) partsBeside(name setting) parts {
	prefix, hasSuffix := strings.CutSuffix(strings.ToUpper(name.name), "NAME")
	if !hasSuffix {
		prefix += "_"
	}
	return p.partsOf(prefix)
}

// mayHold reports whether the database that a setting names may be on the server.
func (all parts) mayHold(name setting) bool {
	scheme := realdata.SchemeOf(all.prefix, all.usualPort)
	if scheme == realdata.SchemeOf(redis, "") {
		return false // its databases have numbers
	}
	named := realdata.SchemeOf(name.name, "")
	return named == "" || named == scheme // MONGO_DB_NAME is not at POSTGRES_HOST
}

// namesOn returns the settings with the name of a database that can be on this server, and on no other.
func (p *Project) namesOn(server parts) settings {
	if slices.ContainsFunc(p.databases, func(c copied) bool { return c.Product != redis }) {
		return nil // beside DATABASE_URL, a TEST_DB_NAME is not the program's database
	}
	names := lists.Filter(p.unused(), func(s setting) bool {
		return p.isNameWithoutServer(s) && server.mayHold(s) && p.belongsToProgram(s) // not PROD_DB_NAME of the shell
	})
	for _, s := range p.settings.all {
		if other, ok := p.serverOf(s); ok && !strings.EqualFold(other.prefix, server.prefix) {
			names = slices.DeleteFunc(names, other.mayHold)
		}
	}
	return names
}

// withOnlyName completes a server without a database, if names has exactly one.
func (p *Project) withOnlyName(server parts, names settings) parts {
	if server.name.name != "" || len(names) != 1 {
		return server
	}
	server.name = names[0]
	if own := p.partsBeside(server.name); own.user.name != "" { // POSTGRES_USER is then the administrator
		server.user, server.password = own.user, cmp.Or(own.password, server.password)
	}
	return server
}

// whyUnnamed returns the end of the sentence about a server without a database.
func whyUnnamed(server parts, names settings) string {
	if len(names) == 0 {
		return "no setting names its database"
	}
	var keys []string
	for _, s := range names {
		keys = append(keys, s.key)
	}
	return text.JoinSome(keys, maxListed, "other setting") + " each name a database. Remove " + FileName +
		", and run init with the name of the program's database in the variable " + server.prefix + "DATABASE"
}
