package spec

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/realdata"
	"github.com/fencepostmq/fencepost/internal/text"
)

var (
	// hasPlaceholder matches a value that is another in each run, such as {dir}/tls.key.
	hasPlaceholder = text.Regexp(`\{[A-Za-z_][\w.:-]*\}`)
	// nameInURL matches the scheme, the user, the host and the database of a URL.
	nameInURL = text.Regexp(`(?:^|[:/@+]|[?&;]user(?:name)?=)([\w.-]+)`)
	// token matches a part of a path with a digit or a capital letter after its beginning. It also needs minToken characters.
	token = text.Regexp(`^.+[\dA-Z]`)
)

const minToken = 8

// userAndPassword matches the credentials of curl. A user of only digits is one of docker run, with its group.
var userAndPassword = text.Regexp(`(?:^|\s)(?:-u|--user)[\s=]*["']?(?:\d*[^\s\d:'"][^\s:'"]*)?:([^\s'"]+)`)

// passwordInSQL matches the password of a role, also if a shell has quoted its quote.
var passwordInSQL = text.Regexp(`(?i)\b(?:password|identified\s+by)\s+[\\"]*'[\\'"]*([^'\s][^']*)'`)

// commandLines returns all commands apart from those of Processes, each as a line for a shell.
func (p *Program) commandLines() []string {
	return []string{text.ShellLine(p.Command...), p.Setup, p.Teardown, p.Effects, p.Disturb, p.Signal}
}

// namedSettings returns the settings that the user has given as NAME=VALUE.
func (p *Program) namedSettings() []string {
	return slices.Concat(p.FileEnv, p.Env, p.Processes, p.Dependencies, p.RequestsVars)
}

// inheritedVariables returns the variables that the program has without a flag: those of the shell, and those of .env, which many programs read.
func (p *Program) inheritedVariables() []string {
	entries := os.Environ()
	for name, value := range realdata.ReadDotEnv(filepath.Join(p.Dir, ".env")) {
		entries = append(entries, name+"="+value)
	}
	return entries
}

// keysInSettings returns the values that are secrets by their shape.
func (p *Program) keysInSettings(inherited []string) (keys []string) {
	for _, setting := range slices.Concat(p.commandLines(), p.namedSettings(), inherited) {
		keys = append(keys, text.KeysIn(setting)...)
	}
	return keys
}

// secretsInSettings returns the values that are secrets by their place in a command or in a variable.
func (p *Program) secretsInSettings(inherited []string) (secrets []string) {
	lines := slices.Concat(p.Command, p.commandLines())
	for _, entry := range slices.Concat(p.namedSettings(), inherited) {
		lines = append(lines, valueOf(entry))
	}
	for _, line := range lines {
		secrets = slices.Concat(secrets, text.SecretsIn(line), labelledSecrets(line))
		for _, m := range slices.Concat(userAndPassword().FindAllStringSubmatch(line, -1), passwordInSQL().FindAllStringSubmatch(line, -1)) {
			secrets = append(secrets, m[1])
		}
	}
	secrets = slices.DeleteFunc(secrets, text.PointsToSecret)
	secrets = append(secrets, unencodedPasswords(strings.Join(lines, "\n"))...)
	secrets = slices.DeleteFunc(secrets, func(v string) bool { return text.IsTooCommonToHide(v) || hasPlaceholder().MatchString(v) })
	return append(secrets, text.MySQLPasswordsIn(text.ShellLine(p.Command...))...) // also a short one, which is a word of its own
}

var urlWithLogin = text.Regexp(`[\w+:]+://\S+@[^\s'"]*`)

// unencodedPasswords returns the passwords of URLs that have a / or an @. It also returns their parts, because a driver may take one for
// the host or the port, and print it in its error.
func unencodedPasswords(settings string) (secrets []string) {
	isDelimiter := func(r rune) bool { return r == '/' || r == '@' }
	for _, url := range urlWithLogin().FindAllString(settings, -1) {
		if d, err := dependency.Parse("URL=" + url); err == nil && d.Kind() == dependency.HTTP {
			continue // its path may have an @, as in /users/ana@example.com
		}
		password := realdata.PasswordIn(url)
		if strings.Contains(password, "://") {
			continue // a list of URLs
		}
		if strings.IndexAny(password, "${") == 0 {
			continue // a port, as in localhost:$PORT/users/ana@example.com
		}
		if strings.ContainsFunc(password, isDelimiter) {
			secrets = slices.Concat(secrets, []string{password}, strings.FieldsFunc(password, isDelimiter))
		}
	}
	return secrets
}

func labelledSecrets(line string) (secrets []string) {
	text.EachLabelled(line, func(name, value string, _ int) {
		isVariable := name == strings.ToUpper(name) && text.IsSecretName(name)
		if isVariable || text.IsSecretParameter(name, value) {
			secrets = append(secrets, value)
		}
	})
	return secrets
}

// assignment matches NAME=VALUE in a shell line, with a value that may be in quotes and is no other variable.
var assignment = text.Regexp(`(?:^|[\s;&(])(\w+)=(?:'([^']*)'|"([^"$]*)"|([^\s;&|'"$]+)(\$?))`)

// assignmentsIn returns the variables that the commands of some processes set, as NAME=VALUE.
func assignmentsIn(processes []string) (entries []string) {
	for _, spec := range processes {
		_, line, _ := strings.Cut(spec, "=")
		for _, m := range assignment().FindAllStringSubmatch(line, -1) {
			if m[5] == "" { // otherwise that is only the beginning of its value
				entries = append(entries, m[1]+"="+m[2]+m[3]+m[4])
			}
		}
	}
	return entries
}

// pathTokens returns the parts of a URL's path that look like a token, as in the URL of a webhook.
func pathTokens(url string) []string {
	url, _, _ = strings.Cut(url, "?")
	_, rest, _ := strings.Cut(url, "://")
	return slices.DeleteFunc(strings.Split(rest, "/")[1:], func(part string) bool {
		isNumber := strings.Trim(part, "0123456789.-") == ""
		return len(part) < minToken || isNumber || !token().MatchString(part) || hasPlaceholder().MatchString(part)
	})
}

// passwordVariables are those from which the sweep takes the password of a dependency, as the database's own client does.
var passwordVariables = []string{"PGPASSWORD", "MYSQL_PWD", "REDISCLI_AUTH"}

// isSecretVariable reports whether the value of a variable is a secret.
func isSecretVariable(name, value string) bool {
	if !text.IsSecretName(name) && !slices.Contains(passwordVariables, name) {
		return false
	}
	if filepath.IsAbs(value) {
		_, err := os.Stat(value)
		return err != nil // a path only says where a secret is, as with TLS_KEY or SSH_ASKPASS
	}
	return !hasPlaceholder().MatchString(value)
}

// inheritedSecrets returns those of inheritedVariables. A shell has many that are not meant for the program, so a value that may be a word of
// a report is public, as with MAX_TOKEN=4096 or SECRET_STORE=record.
func inheritedSecrets(inherited []string) (secrets, public []string) {
	for _, entry := range inherited {
		name, value, _ := strings.Cut(entry, "=")
		if !isSecretVariable(name, value) || text.IsTooCommonToHide(value) {
			continue
		}
		isPassword := text.IsSecretField(name, value) && !text.IsShort(value)
		if text.IsOrdinary(value) && !isPassword {
			public = append(public, value)
		} else {
			secrets = append(secrets, value)
		}
	}
	return secrets, public
}

// inputNames returns the topics and the files of the input.
func (p *Program) inputNames() []string {
	names := append(p.inputTopics(), p.Requests)
	for _, entry := range p.Inputs {
		names = append(names, valueOf(entry), filepath.Base(valueOf(entry)))
	}
	return names
}

// pathInSetting matches the characters of a usual path.
var pathInSetting = text.Regexp(`[\w./-]+`)

// fileNames returns the program's folder, and the files that exist and that a setting names.
func (p *Program) fileNames() []string {
	dir, _ := filepath.Abs(p.Dir) // without it, there is one name less
	names := []string{dir}
	settings := slices.Concat(p.commandLines(), p.namedSettings(), p.Templates, []string{p.EnvFile})
	for _, path := range pathInSetting().FindAllString(strings.Join(settings, " "), -1) {
		whole := path
		if !filepath.IsAbs(path) {
			whole = filepath.Join(dir, path)
		}
		if _, err := os.Stat(whole); err == nil {
			names = append(names, path, filepath.Base(path))
		}
	}
	return names
}

// Redactor removes the secrets that the program and the shell have, and some known ones.
func (p *Program) Redactor(known ...string) *text.Redactor {
	inherited := p.inheritedVariables()
	secrets, doubtful := inheritedSecrets(inherited)
	secrets, public := slices.Concat(secrets, known, p.keysInSettings(inherited)), []string{"password", "postgres", os.Getenv("PGUSER")}
	variables := slices.Concat(p.FileEnv, p.Env, p.RequestsVars, assignmentsIn(p.Processes))
	for _, name := range passwordVariables {
		variables = append(variables, name+"="+os.Getenv(name))
	}
	for _, entry := range variables {
		name, value, _ := strings.Cut(entry, "=")
		if isSecretVariable(name, value) {
			secrets = append(secrets, value)
		}
		isPlainKey := text.MayNameSecret(name) && !text.IsSecretField(name, value) && text.IsOrdinary(value) // as ROUTING_KEY=orders
		if isPlainKey || text.IsTooCommonToHide(value) {
			public = append(public, value)
		}
	}
	for _, entry := range p.Dependencies {
		d, _ := dependency.Parse(entry) // Run reports the error
		if secrets = append(secrets, d.Secrets()...); d.Kind() == dependency.HTTP {
			secrets = append(secrets, pathTokens(d.URL)...)
			continue
		}
		for _, match := range nameInURL().FindAllStringSubmatch(text.NewRedactor().Redact(d.URL), -1) {
			if isTokenAsUser := text.IsGenerated(match[1]) && strings.Contains(d.URL, match[1]+"@"); !isTokenAsUser {
				public = append(public, match[1])
			}
		}
	}
	for _, value := range append(p.secretsInSettings(inherited), doubtful...) {
		if text.IsOrdinary(value) && !slices.Contains(secrets, value) {
			public = append(public, value)
		}
		secrets = append(secrets, value)
	}
	return text.NewRedactor(secrets...).Public(public...).Names(p.inputNames()...).Names(p.fileNames()...)
}
