package project

import (
	"cmp"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/address"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/realdata"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/text"
)

// redis is the product whose databases have numbers, and whose users need no name.
const redis = "Redis"

// A copied is a database of which each run gets a copy.
type copied struct {
	realdata.Database
	dependency string
}

// parts are the settings that describe one server together, such as DB_HOST and DB_PORT. Each may be the zero value.
type parts struct {
	prefix                           string
	host, port, name, user, password setting
	usualPort                        string // that of port, or in the container that publishes it
}

func (p *Project) partsOf(prefix string) parts {
	get := func(suffixes ...string) setting {
		var names []string
		for _, suffix := range suffixes {
			names = append(names, prefix+suffix)
		}
		return p.settings.get(names...)
	}
	all := parts{prefix: prefix, host: get("HOST", "HOSTNAME", "SERVER", "ADDR", "ADDRESS"), port: get("PORT")}
	_, inHost, _ := net.SplitHostPort(all.host.value)
	_, all.usualPort = p.compose.Behind(cmp.Or(inHost, all.port.value))
	if prefix != "" { // USER and PWD are those of the shell
		all.name, all.user, all.password = get("DATABASE", "DB", "DB_NAME", "DBNAME", "NAME"), get("USER", "USERNAME"), get("PASSWORD", "PASS", "PWD")
	}
	return all
}

var databasePrefix = text.Regexp(`(?i)(?:^|_)(?:DB|DATABASE|PG|SQL)_*$`)

func (all parts) isDatabase() bool {
	return realdata.SchemeOf(all.prefix, all.usualPort) != "" || databasePrefix().MatchString(all.prefix)
}

func (p *Project) findDatabases() {
	// Those of the project come first, because a variable of the shell may share the copy of one.
	ofProject := func(s setting) bool {
		return s.source != inEnvironment || !p.mayNameDatabase(s) || p.belongsToProgram(s)
	}
	p.addDatabases(lists.Filter(p.unused(), ofProject))
	p.addDatabases(lists.Filter(p.unused(), func(s setting) bool { return !ofProject(s) }))
	for _, s := range p.unused() {
		if p.isNameWithoutServer(s) {
			p.keepOut(s.String() + " names a database, but no setting names its server, so the runs get no copy")
			p.suggest("dependency", "DATABASE_URL=URL", "the database of "+s.name+"; give the program {DATABASE_URL.host}, {DATABASE_URL.port} and {DATABASE_URL.database} with env")
		}
	}
}

// mayNameDatabase spares the search of the project's files for the many other variables of a shell.
func (p *Project) mayNameDatabase(s setting) bool {
	at, _ := realdata.Locate(s.value)
	_, isPart := p.serverOf(s)
	return at.Product != "" || isPart
}

// addDatabases adds the URLs among some settings, and then the servers whose parts are there.
func (p *Project) addDatabases(candidates settings) {
	for _, s := range candidates {
		at, isLocated := realdata.Locate(s.value)
		if isDatabaseFile(s) {
			at, isLocated = realdata.Locate("sqlite:///app.db")
		}
		isPart := hostName().MatchString(s.name) && !strings.Contains(s.value, "://") // as DB_HOST=localhost:5432
		switch {
		case at.IsFile && strings.Contains(s.value, "{dir}") && s.source == inCommand: // each run has its own
			p.suggest("effects", "sqlite3 "+s.value+" 'select * from orders'", "prints what the program has written")
		case isLocated && !isPart && (at.Product != "" || at.IsFile):
			p.addURL(s, at)
		case !isLocated && inDSN().MatchString(s.value):
			p.isUsed[s.name] = true
			p.keepOut(s.String() + " names a database as a list of settings, which the sweep cannot replace by itself")
			p.suggest("dependency", "DATABASE_URL", "put the URL of the database of "+s.name+" into this variable")
			form := "Host={DATABASE_URL.host};Port={DATABASE_URL.port};Database={DATABASE_URL.database};Username=USER"
			if strings.Contains(s.value, "@tcp(") {
				form = "USER@tcp({DATABASE_URL.host}:{DATABASE_URL.port})/{DATABASE_URL.database}"
			}
			p.suggest("env", s.name+"="+form, "the copy of each run, in the form that the program reads")
		}
	}
	for _, s := range candidates {
		if all, ok := p.serverOf(s); ok && !p.isUsed[s.name] {
			p.addParts(all)
		}
	}
}

var databaseName = text.Regexp(`(?i)^(.*?)(?:(?:DATABASE|DB)(?:_*NAME)?)$`)

// isNameWithoutServer reports whether a setting such as PGDATABASE names a database without a copy, whose host the driver has a default for.
func (p *Project) isNameWithoutServer(s setting) bool {
	m := databaseName().FindStringSubmatch(s.name)
	if m == nil || !topicName().MatchString(s.value) || isBoolean(s.value) {
		return false
	}
	isName := strings.HasSuffix(strings.ToUpper(s.name), "NAME")
	if !isName && m[1] != "" && !p.partsOf(m[1]).isDatabase() {
		return false // spring.jpa.database names a dialect
	}
	// POSTGRES_DB may be for the Docker image, beside a URL for the program.
	return !slices.ContainsFunc(p.databases, func(c copied) bool { return c.Name == s.value })
}

// canCopy reports whether each run can get a copy of a database. Otherwise it says so.
func (p *Project) canCopy(s setting, at realdata.Database) bool {
	switch {
	case at.IsFile:
		p.addDatabaseFile(s)
	case at.Recipe != "":
		p.suggest("dependency", s.name+"=URL", "a database of "+at.Product+" for each run, which setup creates")
		p.keepOut(s.String() + " names " + at.Product + ", of which the runs get no copy: " + at.Recipe)
		p.suggest("effects", "COMMAND", "prints what the program has written to "+at.Product+"; "+at.Recipe)
	case !realdata.IsLocal(at.Host):
		p.suggest("dependency", s.name+"="+realdata.SchemeOf(at.Product, "")+"://"+cmp.Or(map[string]string{redis: "localhost"}[at.Product], "USER@localhost/DATABASE"), "a test server in place of the other host")
	default:
		return true
	}
	return false
}

func (p *Project) dependencyOf(at realdata.Database) string {
	if i := slices.IndexFunc(p.databases, func(c copied) bool { return c.HasSameCopy(at) }); i >= 0 {
		return p.databases[i].dependency
	}
	return ""
}

// addURL adds a setting that has the URL of a database.
func (p *Project) addURL(s setting, at realdata.Database) {
	p.isUsed[s.name] = true
	if !p.canCopy(s, at) {
		return
	}
	if same := p.dependencyOf(at); same != "" {
		if p.settings.get(same).value != s.value || !p.isPassedOn(s) { // the sweep replaces each variable with the same URL
			p.setVariable(s.name, inOwnForm(s.value, same, at), "the same database as "+same)
		}
		return
	}
	if !p.belongsToProgram(s) {
		p.leaveURLAlone(s)
		return
	}
	a, login := address.Split(address.FromKeywords(s.value)), p.partsOf(strings.TrimSuffix(s.name, "URL"))
	if login.user.name == "" { // HikariCP has jdbc-url beside username
		login = p.partsOf(strings.TrimSuffix(s.name, "JDBC_URL"))
	}
	hasUser := a.User != "" || len(a.Keeping(func(key string) bool { return key == "user" }).Params) > 0
	if p.isPassedOn(s) && (hasUser || login.user.name == "") {
		p.addDependency(s.name, s.name, at, s)
		return
	}
	if s.source == inCommand || s.template != "" {
		p.setVariable(s.name, "{"+s.name+"}", "")
	}
	if hasUnclearLogin(a, at) {
		p.addDependency(s.name, s.name, at, s)
		p.Program.Dependencies[len(p.Program.Dependencies)-1] = s.name + "=" + s.value
		p.Missing = append(p.Missing, fmt.Sprintf("set the variable %s to the URL of %s, which may have a password", s.name, s))
		return
	}
	// The URL has to be in the file, without its password.
	if user, password, hasPassword := strings.Cut(strings.TrimSuffix(a.User, "@"), ":"); hasPassword {
		a.User, login.password = user+"@", s
		login.password.value, _ = url.PathUnescape(password)
	}
	a.Params = slices.DeleteFunc(a.Params, func(param string) bool {
		key, value, _ := strings.Cut(param, "=")
		if strings.EqualFold(key, "password") {
			login.password = s
			login.password.value, _ = url.QueryUnescape(value)
		}
		return text.IsSecretParameter(key, value) || strings.EqualFold(key, "password")
	})
	if !hasUser && login.user.name != "" {
		a.Params = append(a.Params, "user="+url.QueryEscape(login.user.value))
	}
	p.addLogin(s.name, a.String(), at, s, login.password)
}

// inOwnForm returns a URL with the placeholders of a dependency. Its scheme and its options stay, because they select the driver.
func inOwnForm(value, dependency string, at realdata.Database) string {
	a, part := address.Split(address.FromKeywords(value)), func(name string) string { return "{" + dependency + "." + name + "}" }
	if hasUnclearLogin(a, at) {
		return "{" + dependency + "}"
	}
	a.Host = part("host") + ":" + part("port")
	if at.Product != redis {
		a.Path = "/" + part("database")
	}
	if user, _, hasPassword := strings.Cut(a.User, ":"); hasPassword {
		a.User = user + ":" + part("password") + "@"
	}
	params := a.Params
	a.Params = nil
	for _, param := range params {
		switch key, value, _ := strings.Cut(param, "="); {
		case key == "password":
			a.Params = append(a.Params, key+"="+part(key))
		case key == "sslmode": // the proxy has no TLS
			a.Params = append(a.Params, "sslmode=disable")
		case slices.Contains(address.PlaceParams, key), key == "dbname", text.IsSecretParameter(key, value):
		default:
			a.Params = append(a.Params, param)
		}
	}
	return a.String()
}

// hasUnclearLogin reports whether drivers disagree on which part of a URL is the password.
func hasUnclearLogin(a address.Address, at realdata.Database) bool {
	if strings.ContainsAny(realdata.PasswordIn(a.String()), "/?") {
		return true
	}
	hasOneWord := a.User != "" && !strings.Contains(a.User, ":")
	return at.Product == redis && (hasOneWord || strings.Contains(a.Path, "@")) // redis://PASSWORD@HOST
}

// addParts adds a database whose host, port and name are settings of their own.
func (p *Project) addParts(all parts) {
	from := cmp.Or(all.host, all.port)
	p.isUsed[all.host.name], p.isUsed[all.port.name] = true, true
	host, port, hasPort := all.host.value, all.port.value, false
	if h, inHost, err := net.SplitHostPort(host); err == nil {
		host, port, hasPort = h, inHost, true
	}
	host = cmp.Or(host, "localhost")
	login := all
	for _, prefix := range []string{"POSTGRES_", "MYSQL_", "DB_"} { // the login may be in the variables of a Docker image
		if other := p.partsOf(prefix); databasePrefix().MatchString(all.prefix) {
			login.name, login.user, login.password = cmp.Or(login.name, other.name), cmp.Or(login.user, other.user), cmp.Or(login.password, other.password)
		}
	}
	names := p.namesOn(all)
	login = p.withOnlyName(login, names)
	p.isUsed[login.name.name] = true
	u := url.URL{Scheme: realdata.SchemeOf(all.prefix+" "+login.user.name, all.usualPort), Host: host, Path: "/" + login.name.value}
	if port != "" {
		u.Host = net.JoinHostPort(host, port)
	}
	if login.user.name != "" {
		u.User = url.User(login.user.value)
	}
	isProgramsServer := p.belongsToProgram(all.host) || p.belongsToProgram(all.port)
	if u.Scheme == "" && isProgramsServer {
		u.Scheme = p.schemeAt(host, port)
	}
	u.Scheme = cmp.Or(u.Scheme, "postgres")
	at, _ := realdata.Locate(u.String())
	if at.Product == redis { // the copy has all databases
		if _, err := strconv.Atoi(login.name.value); err != nil {
			u.Path = ""
		}
		login.name = setting{}
		at, _ = realdata.Locate(u.String())
	} else if at.Recipe == "" && login.name.name == "" {
		if len(p.databases) == 0 || p.databases[0].Port != at.Port {
			p.keepOut(from.String() + " names a server, but " + whyUnnamed(all, names))
			for _, s := range names {
				p.isUsed[s.name] = true
			}
			p.suggest("dependency", "DATABASE_URL="+u.String()+"DATABASE", "then give the program {DATABASE_URL.host}, {DATABASE_URL.port} and {DATABASE_URL.database} with env")
		}
		return
	}
	if !p.canCopy(from, at) {
		return
	}
	name := p.dependencyOf(at)
	if name == "" && !isProgramsServer {
		p.leavePartsAlone(all)
		return
	}
	if name == "" {
		name = p.inventName(cmp.Or(login.password.name, all.prefix))
		p.addLogin(name, u.String(), at, from, login.password)
	}
	if hasPort {
		p.setVariable(all.host.name, "{"+name+".host}:{"+name+".port}", "the proxy in front of that copy")
	} else {
		p.setVariable(cmp.Or(all.host.name, all.prefix+"HOST"), "{"+name+".host}", "the proxy in front of that copy")
		p.setVariable(cmp.Or(all.port.name, all.prefix+"PORT"), "{"+name+".port}", "its port")
	}
	if login.name.name != "" {
		p.setVariable(login.name.name, "{"+name+".database}", "its name")
	}
	for _, s := range names { // POSTGRES_DB may be for the Docker image, and INVENTORY_DB_NAME for the program
		if s != login.name && s.value == login.name.value {
			p.setVariable(s.name, "{"+name+".database}", "its name")
		}
	}
}

// inventName returns a name for a dependency, from the variable with its password or from the prefix of its settings.
func (p *Project) inventName(from string) string {
	name := strings.TrimSuffix(passwordSuffix().ReplaceAllString(from, ""), "_") + "_URL"
	name = strings.TrimPrefix(name, "SPRING_") // Spring would prefer its own spring.data.redis.url to the other properties
	for p.settings.get(name).name != "" || slices.ContainsFunc(p.databases, func(c copied) bool { return c.dependency == name }) {
		name = "OTHER_" + name
	}
	return name
}

var passwordSuffix = text.Regexp(`(?i)(?:PASSWORD|PASS|PWD)$`)

// greetingTime is how long a server has to greet.
const greetingTime = 500 * time.Millisecond

// schemeAt tells MySQL, which speaks first, from PostgreSQL. It sends nothing, and connects only if there is no obstacle.
func (p *Project) schemeAt(host, port string) string {
	if p.Obstacles != nil || port == "" || !realdata.IsLocal(host) {
		return "postgres"
	}
	conn, err := net.DialTimeout("tcp", net.JoinHostPort(host, port), greetingTime)
	if err != nil {
		return "postgres"
	}
	defer conn.Close()
	if conn.SetReadDeadline(time.Now().Add(greetingTime)) == nil {
		if n, _ := conn.Read(make([]byte, 1)); n > 0 {
			return "mysql"
		}
	}
	return "postgres"
}

// addLogin adds a dependency whose URL is in the file, and says how the sweep gets its password.
func (p *Project) addLogin(name, target string, at realdata.Database, from, password setting) {
	p.addDependency(name, name+"="+target, at, from)
	p.Program.Dependencies[len(p.Program.Dependencies)-1] = name + "=" + spec.WithPassword(target, password.exact())
	p.passPassword(name, spec.ClientVariable(target), password)
}

func (p *Project) addDependency(name, entry string, at realdata.Database, from setting) {
	p.databases, p.Program.Dependencies = append(p.databases, copied{at, name}), append(p.Program.Dependencies, entry)
	what := "the " + at.Product + " database " + strconv.Quote(at.Name)
	if at.Product == redis {
		what = "the keys of Redis"
	}
	p.choose("dependency", entry, fmt.Sprintf("each run gets a copy of %s, from %s", what, from))
}
