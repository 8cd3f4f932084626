package realdata

import "cmp"

// A Database is what a URL or HOST:PORT says about a server.
type Database struct {
	Product    string // such as PostgreSQL; "" for a file, and for a server that is not known to be a database
	Host, Port string
	Name       string // of the database, or the URL of its file
	IsFile     bool
	Recipe     string // how each run gets its own; "" if the sweep copies it

	at location
}

// Locate reads a URL or HOST:PORT, and reports whether the text is one.
func Locate(url string) (Database, bool) {
	l, ok := locate(url)
	d := Database{Host: l.host, Port: l.port, Name: l.database, IsFile: l.product == inFile, at: l}
	if l.product != nil {
		d.Product, d.Recipe = l.product.name, l.product.recipe
	}
	if l.canBeCopied() {
		d.Recipe = ""
	}
	return d, ok
}

// HasSameCopy reports whether one copy serves two URLs. That of Redis has all its databases.
func (d Database) HasSameCopy(other Database) bool {
	if d.at.product == redis {
		d.at.database = other.at.database
	}
	return d.at.isSame(other.at)
}

// IsLocal reports whether a host is this machine, as far as its name shows.
func IsLocal(host string) bool { return location{host: host}.isLocal() }

// SchemeOf returns the scheme of the product that a text names, such as the variable REDIS_HOST, or that has a port. It returns "" for none.
func SchemeOf(name, port string) string {
	if p := cmp.Or(byPort(port), find(func(p *product) bool { return p.isNamedIn(name) })); p != nil {
		return p.schemes[0]
	}
	return ""
}
