package dependency

import (
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/address"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

// A Kind is the protocol with which a dependency's calls are read. Each database engine is one, with its name.
type Kind string

const (
	HTTP Kind = "HTTP"
	TCP  Kind = "TCP" // any other, as exchanges of bytes
)

// IsDatabase reports whether each run has a copy of the database, whose tables are compared.
func (k Kind) IsDatabase() bool {
	return findEngine(func(e *database.Engine) bool { return e.Name == string(k) }) != nil
}

// RejectsZeroByte reports whether a database stores no text with a zero byte.
func (k Kind) RejectsZeroByte() bool {
	return findEngine(func(e *database.Engine) bool { return e.Name == string(k) && e.RejectsZeroByte }) != nil
}

func kindOf(a address.Address) Kind {
	if e := engineOf(a); e != nil {
		return Kind(e.Name)
	}
	if a.Protocol() == "http" || a.Protocol() == "https" {
		return HTTP
	}
	return TCP
}

// A Spec is the value of one --dependency. Name is the variable that gives the service the URL.
type Spec struct{ Name, URL string }

var (
	variableName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]{0,127}$`) })
	// settingsList matches libpq's host=... and Npgsql's Host=...;
	settingsList = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z_ ]+=`) })
	placeholder  = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\{(dir|run|port(:[^{}]*)?)\}`) })
)

// Parse reads NAME=URL. The URL may also be stub, stub:FILE or host:port, and may have placeholders.
// No error quotes the URL, because it may have a password.
func Parse(text string) (Spec, error) {
	name, target, ok := strings.Cut(text, "=")
	if !ok || !variableName().MatchString(name) {
		return Spec{}, errors.New("want NAME=URL, where NAME is an environment variable, such as DATABASE_URL=postgres://localhost/billing")
	}
	s := Spec{Name: name, URL: target}
	var err error
	if file, isStub := s.stub(); !isStub {
		_, err = parseAddress(placeholder().ReplaceAllString(target, "1"))
	} else if file == "" && target != "stub" {
		err = errors.New("missing file: want stub or stub:FILE")
	}
	if err != nil {
		return Spec{}, fmt.Errorf("%s: %w", name, err)
	}
	return s, nil
}

func (s Spec) stub() (file string, ok bool) {
	kind, file, _ := strings.Cut(s.URL, ":")
	return file, kind == "stub" && !strings.HasPrefix(file, "//")
}

// BelongsToRun reports whether the URL has placeholders. Then each run has a server of its own.
func (s Spec) BelongsToRun() bool { return placeholder().MatchString(s.URL) }

// hasOwnServer reports whether a placeholder says where the server is, and not only what the database is called.
func (s Spec) hasOwnServer() bool {
	a := address.Split(s.URL).Keeping(func(key string) bool { return slices.Contains(address.PlaceParams, key) })
	a.User, a.Path = "", ""
	return placeholder().MatchString(a.String())
}

// Vars returns the values of NAME, NAME.host, NAME.port and NAME.database for the URL as it is. The server may not exist yet.
func (s Spec) Vars() map[string]string {
	a := address.Split(s.URL)
	host, port := a.HostPort()
	db := strings.TrimPrefix(a.Path, "/")
	if e := engineOf(a); e != nil && e.Locate != nil {
		host, port, db = e.Locate(a)
	}
	all := vars(s.Name, a, host, port, db)
	all[s.Name] = s.URL
	return all
}

// HasURL reports whether a value is the URL, perhaps without the password, which the sweep may have taken from a variable.
func (s Spec) HasURL(value string) bool {
	a := address.Split(s.URL).Keeping(func(key string) bool { return key != "password" })
	if user, _, hasPassword := strings.Cut(a.User, ":"); hasPassword {
		a.User = strings.TrimPrefix(user+"@", "@")
	}
	return value == s.URL || value == a.String()
}

// Kind returns the protocol of the URL.
func (s Spec) Kind() Kind {
	if _, ok := s.stub(); ok {
		return HTTP
	}
	return kindOf(address.Split(s.URL))
}

// Secrets returns the passwords and tokens in the URL, as they are written and decoded.
func (s Spec) Secrets() (secrets []string) {
	a := address.Split(s.URL)
	if _, password, ok := strings.Cut(strings.TrimSuffix(a.User, "@"), ":"); ok {
		secrets = append(secrets, password)
	}
	for _, p := range a.Params {
		key, value, _ := strings.Cut(p, "=")
		isInKey := func(w string) bool { return strings.HasSuffix(strings.ToLower(key), w) }
		if key != "sslkey" && slices.ContainsFunc([]string{"password", "pwd", "secret", "token", "key"}, isInKey) {
			secrets = append(secrets, value)
		}
	}
	for _, raw := range secrets {
		if decoded, err := url.PathUnescape(raw); err == nil && decoded != raw {
			secrets = append(secrets, decoded)
		}
	}
	return slices.DeleteFunc(secrets, func(s string) bool { return s == "" })
}

func parseAddress(text string) (address.Address, error) {
	a := address.Split(text)
	host, port := a.HostPort()
	_, err := url.Parse("x://" + a.User + a.Host + "/" + a.Path)
	number, _ := strconv.Atoi(port)
	switch {
	case text == "":
		return a, errors.New("missing URL after =")
	case settingsList().MatchString(text):
		return a, errors.New("want a URL such as postgres://USER:PASSWORD@HOST:PORT/DATABASE, and not a list of settings. " +
			"The program can get its own form with --env, as in 'DSN=host={NAME.host} port={NAME.port} dbname={NAME.database}'")
	case strings.Contains(a.Host, ","):
		return a, errors.New("the URL names several servers: want one")
	case err != nil || strings.Contains(text, "#") || kindOf(a) != HTTP && strings.Contains(a.Path, "@"):
		return a, errors.New("cannot read the URL: want SCHEME://USER:PASSWORD@HOST:PORT/PATH, with characters such as / ? # % in a password as %2F %3F %23 %25")
	case port != "" && (number < 1 || number > 65535):
		return a, errors.New("invalid port in the URL: want 1 to 65535")
	case engineOf(a) != nil && engineOf(a).Locate != nil: // has defaults for everything
		return a, nil
	case host == "" || port == "":
		return a, errors.New("the URL has no host or no port: want a URL such as redis://localhost:6379, HOST:PORT, stub or stub:FILE")
	}
	return a, nil
}

// vars returns the placeholders of a dependency.
func vars(name string, a address.Address, host, port, db string) map[string]string {
	return map[string]string{name: a.String(), name + ".host": host, name + ".port": port, name + ".database": db, name + ".password": a.Password()}
}
