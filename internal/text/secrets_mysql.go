package text

import (
	"slices"
	"strings"
)

// This file finds the password in mysql -pPASSWORD. For other programs -p is a port or a profile.

var (
	// mysqlTool matches a tool of MySQL or MariaDB, or a variable such as $mysql. The group is a flag whose value the word would be, as in --db mysql.
	mysqlTool = Regexp(`(?:(\s--?\w[\w-]+[ =])|^|[\s/\\'"=(;&|${` + "`" + `])` +
		`(?i:(?:mysql|mariadb)(?:[-_]?(?:admin|backup|binlog|check|dump|import|pump|sh|show|slap|test|upgrade|secure[-_]installation))?(?:\.exe)?)\}?"?\s`)

	// mysqlPassword matches the arguments of one command up to its password. One of the groups has that.
	mysqlPassword = Regexp(`^(?:(?:` + shellQuote + `|'[^'\n]*'|"[^"\n]*"|[^\s;&|'"])*(?:[ \t]|\\\n))*?(?:` +
		`-p` + shellQuote + `([^'\n]+)'|-p'([^'\\\n][^'\n]*)'|'-p([^'\n]+)'|-p\\?"([^"\\\n]+)|"-p([^"\n]+)"|-p([^\s;&|'"\\)` + "`" + `]+))`)

	// noMySQLPassword matches a placeholder, and the ports in docker run mysql -p3306:3306.
	noMySQLPassword = Regexp(`^(?:\{[\w.:-]+\}|[\d.:]+:\d+|\*\*\*)$`)
)

// maxArguments is how many bytes after the name of a tool are searched.
const maxArguments = 4096

// mysqlPasswordsAt returns the start and the end of each password, from the first to the last.
func mysqlPasswordsAt(s string) (spans [][2]int) {
	if !strings.Contains(s, "-p") {
		return nil
	}
	for from := 0; ; {
		tool := mysqlTool().FindStringSubmatchIndex(s[from:])
		if tool == nil {
			return spans
		}
		from += tool[1]
		if tool[2] >= 0 {
			continue
		}
		m := mysqlPassword().FindStringSubmatchIndex(s[from:min(len(s), from+maxArguments)])
		if m == nil {
			continue
		}
		group := 2 + slices.IndexFunc(m[2:], func(at int) bool { return at >= 0 })
		start, end := from+m[group], from+m[group+1]
		isInSingleQuotes := s[start-1] == '\'' || strings.HasSuffix(s[:start], "'-p")
		isVariable := s[start] == '$' && !isInSingleQuotes
		if !isVariable && !noMySQLPassword().MatchString(s[start:end]) {
			spans = append(spans, [2]int{start, end})
		}
		from = end
	}
}

// MySQLPasswordsIn returns the passwords that follow -p in the commands of MySQL's tools.
func MySQLPasswordsIn(s string) (passwords []string) {
	for _, at := range mysqlPasswordsAt(s) {
		passwords = append(passwords, s[at[0]:at[1]])
	}
	return passwords
}

func hideMySQLPasswords(s string) string {
	for _, at := range slices.Backward(mysqlPasswordsAt(s)) {
		s = s[:at[0]] + redacted + s[at[1]:]
	}
	return s
}
