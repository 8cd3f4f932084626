package mysql

import (
	"regexp"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// A grant is one line of SHOW GRANTS, which also has those of the user's active roles.
type grant struct {
	privileges []string // such as SELECT or SHOW VIEW
	databases  *regexp.Regexp
	isWhole    bool // it is not only for some tables or routines
}

var grantLine = text.Regexp("^GRANT (.+?) ON (?:[A-Z ]+ )?(\\*|`(?:[^`]|``)+`)\\.(\\*?)")

func parseGrants(lines []string) (all grants) {
	wildcards := strings.NewReplacer("``", "`", `\\_`, "_", `\\%`, "%", "_", ".", "%", ".*")
	for _, line := range lines {
		m := grantLine().FindStringSubmatch(line)
		if m == nil {
			continue
		}
		pattern := ".*"
		if m[2] != "*" {
			pattern = wildcards.Replace(regexp.QuoteMeta(m[2][1 : len(m[2])-1]))
		}
		if databases, err := regexp.Compile("(?i)^" + pattern + "$"); err == nil {
			all = append(all, grant{strings.Split(strings.ReplaceAll(m[1], ", ", ","), ","), databases, m[3] == "*"})
		}
	}
	return all
}

type grants []grant

// missing returns those of some privileges that the user does not have for a whole database.
func (all grants) missing(db string, wanted ...string) []string {
	return slices.DeleteFunc(wanted, func(privilege string) bool {
		return slices.ContainsFunc(all, func(g grant) bool {
			return g.isWhole && g.databases.MatchString(db) && (slices.Contains(g.privileges, privilege) || g.privileges[0] == "ALL PRIVILEGES")
		})
	})
}

// mayChange reports whether the user may change anything in a database.
func (all grants) mayChange(db string) bool {
	changes := func(privilege string) bool {
		first, _, _ := strings.Cut(privilege, " ")
		return slices.Contains([]string{"ALL", "INSERT", "UPDATE", "DELETE", "CREATE", "ALTER", "DROP", "INDEX", "EXECUTE", "EVENT"}, first)
	}
	return slices.ContainsFunc(all, func(g grant) bool { return g.databases.MatchString(db) && slices.ContainsFunc(g.privileges, changes) })
}
