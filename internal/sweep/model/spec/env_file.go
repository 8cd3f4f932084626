package spec

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/dotenv"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/address"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file takes values from --env-file and from the environment, so that a scenario needs no secret.

// Resolve reads EnvFile into FileEnv, and completes the URLs of the dependencies. As with most dotenv libraries, the environment wins over the file.
func (p *Program) Resolve() error {
	var values map[string]string
	if p.EnvFile != "" {
		var err error
		if values, err = dotenv.Read(p.EnvFile); err != nil {
			return fmt.Errorf("--env-file: %w", err)
		}
	}
	p.FileEnv = nil
	for _, name := range slices.Sorted(maps.Keys(values)) {
		values[name] = cmp.Or(os.Getenv(name), values[name])
		p.FileEnv = append(p.FileEnv, name+"="+values[name])
	}
	p.Dependencies, p.guessedLogins = slices.Clone(p.Dependencies), map[string]guessedLogin{}
	for i, entry := range p.Dependencies {
		name, target, hasURL := strings.Cut(entry, "=")
		if !variableName().MatchString(name) {
			continue // dependency.Parse has the error
		}
		if !hasURL {
			value := strings.TrimSpace(cmp.Or(values[name], os.Getenv(name))) // a block of YAML ends with a newline
			if target = address.FromKeywords(value); target == "" {
				return fmt.Errorf("--dependency %s: no such variable in the environment or in an --env-file: set it, or write %[1]s=URL", name)
			}
		}
		password, doubtful := passwordFrom(values, name, target)
		complete := WithPassword(target, password)
		p.Dependencies[i] = name + "=" + complete
		if doubtful != "" && complete != target {
			p.guessedLogins[name] = guessedLogin{variable: doubtful, givenURL: target}
		}
	}
	return nil
}

var variableName = text.Regexp(`^[A-Za-z_]\w*$`)

// PasswordVariables returns the variables that have the password of a dependency: DB_PASSWORD and the like for DB_URL.
func PasswordVariables(dependency string) []string {
	prefix := strings.TrimSuffix(dependency, "_URL")
	return []string{prefix + "_PASSWORD", prefix + "_PASS", prefix + "_PWD", prefix + "PASSWORD"}
}

// ClientVariable returns the variable from which the own client of a database takes its password, or "".
func ClientVariable(target string) string {
	d := dependency.Spec{URL: target}
	if d.IsRedis() {
		return "REDISCLI_AUTH"
	}
	return map[dependency.Kind]string{"PostgreSQL": "PGPASSWORD", "MySQL": "MYSQL_PWD"}[d.Kind()]
}

// passwordFrom returns the password of a dependency, or "". doubtful is its variable if that may be meant for another database.
func passwordFrom(file map[string]string, dependency, target string) (password, doubtful string) {
	for _, name := range PasswordVariables(dependency) {
		if file[name] != "" {
			return file[name], ""
		}
	}
	client := ClientVariable(target)
	if client == "" || os.Getenv(client) != "" { // the sweep needs no login, or its driver finds one
		return "", ""
	}
	if file[client] != "" {
		return file[client], client
	}
	for _, name := range PasswordVariables(dependency) {
		if os.Getenv(name) != "" {
			return os.Getenv(name), name
		}
	}
	return "", ""
}

// A guessedLogin describes a URL that has got its password from a doubtful variable.
type guessedLogin struct{ variable, givenURL string }

// checkLogin removes a guessed password if the server accepts only the login without it. If it rejects both, advice names the variable.
// For example, .pgpass has the password, and the shell has the DATABASE_PASSWORD of another project.
func (p *Program) checkLogin(ctx context.Context, d dependency.Spec) (_ dependency.Spec, advice string) {
	guess, isGuessed := p.guessedLogins[d.Name]
	if !isGuessed || !d.IsPasswordRejected(ctx) {
		return d, ""
	}
	given := d
	given.URL = guess.givenURL
	if given.IsPasswordRejected(ctx) {
		return d, "; the password is that of the variable " + guess.variable
	}
	return given, ""
}

// WithPassword adds a password to the URL of a database that has a user and no password. Redis needs no user. It returns any other URL as it is.
func WithPassword(target, password string) string {
	a := address.Split(target)
	hasParam := func(key string) bool {
		return len(a.Keeping(func(other string) bool { return other == key }).Params) > 0
	}
	escaped := strings.ReplaceAll(url.QueryEscape(password), "+", "%20")
	switch {
	case password == "", strings.HasPrefix(a.Scheme, "http"), strings.Contains(a.User, ":"), hasParam("password"):
		return target
	case a.User != "" || (dependency.Spec{URL: target}).IsRedis():
		a.User = strings.TrimSuffix(a.User, "@") + ":" + escaped + "@"
	case hasParam("user"):
		a.Params = append(a.Params, "password="+escaped)
	}
	return a.String()
}

var shellVariable = text.Regexp(`\$\{?[A-Z_][A-Z\d_]{2,}`)

// explainVariable adds advice to the error of a dependency whose URL seems to have a variable of the shell. It does not quote that, which may be
// a part of a password.
func explainVariable(err error, entry string) error {
	name, target, _ := strings.Cut(entry, "=")
	if !shellVariable().MatchString(target) {
		return err
	}
	return fmt.Errorf("%w\n  $NAME in a URL is not replaced: to take the whole URL from the variable %s of the environment or of --env-file, write only %[2]s", err, name)
}
