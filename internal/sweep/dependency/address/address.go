// Package address splits the URL of a dependency, and joins it again. It decodes nothing, because drivers differ in what they decode.
package address

import (
	"cmp"
	"net"
	"net/url"
	"slices"
	"strings"
)

// An Address is a URL in parts, each as it was written.
type Address struct {
	Scheme string // such as jdbc:postgresql; "" for host:port
	User   string // with the password and the @
	Host   string // with the port
	Path   string
	Params []string // key=value
}

// PlaceParams are the keys of the parameters that say where a server is.
var PlaceParams = []string{"host", "hostaddr", "port", "service"}

// Split accepts any text.
func Split(text string) (a Address) {
	if scheme, rest, ok := strings.Cut(text, "://"); ok {
		a.Scheme, text = scheme, rest
	}
	text, query, _ := strings.Cut(text, "?")
	if query != "" {
		a.Params = strings.Split(query, "&")
	}
	pathStart := "/"
	if a.IsJDBC() {
		pathStart = "/;"
	}
	if i := strings.IndexAny(text, pathStart); i >= 0 {
		text, a.Path = text[:i], text[i:]
	}
	i := strings.LastIndex(text, "@")
	a.User, a.Host = text[:i+1], text[i+1:]
	if strings.HasPrefix(strings.ToUpper(a.Host), "%2F") { // libpq's form for the directory of a socket
		dir, port, hasPort := strings.Cut(a.Host, ":")
		a.Host, a.Params = "", append(a.Params, "host="+dir)
		if hasPort {
			a.Params = append(a.Params, "port="+port)
		}
	}
	return a
}

func (a Address) String() string {
	s := a.User + a.Host + a.Path
	if a.Scheme != "" {
		s = a.Scheme + "://" + s
	}
	if len(a.Params) > 0 {
		s += "?" + strings.Join(a.Params, "&")
	}
	return s
}

// IsJDBC reports whether the address is for a driver in Java.
func (a Address) IsJDBC() bool { return strings.HasPrefix(a.Scheme, "jdbc:") }

// Protocol returns the scheme without jdbc: before it and a driver's name after it.
func (a Address) Protocol() string {
	name, _, _ := strings.Cut(a.Scheme[strings.LastIndex(a.Scheme, ":")+1:], "+")
	return strings.ToLower(name)
}

// DefaultPort returns the usual port of the protocol, or "".
func (a Address) DefaultPort() string {
	return map[string]string{
		"http": "80", "https": "443", "redis": "6379", "valkey": "6379", "mysql": "3306", "mysql2": "3306", "mariadb": "3306", "mongodb": "27017",
		"smtp": "25", "amqp": "5672", "nats": "4222", "memcached": "11211", "ecto": "5432",
	}[a.Protocol()]
}

// HostPort returns the host, and the port or its default.
func (a Address) HostPort() (host, port string) {
	u := url.URL{Host: a.Host}
	return u.Hostname(), cmp.Or(u.Port(), a.DefaultPort())
}

// Password returns the password before the host or in a parameter, or "".
func (a Address) Password() string {
	_, password, _ := strings.Cut(strings.TrimSuffix(a.User, "@"), ":")
	for _, param := range a.Keeping(func(key string) bool { return key == "password" }).Params {
		_, password, _ = strings.Cut(param, "=")
	}
	return password
}

// At returns the address with another host and port.
func (a Address) At(host, port string) Address {
	a.Host = net.JoinHostPort(host, port)
	return a
}

// Keeping returns the address with those parameters whose keys, in lower case, keep selects.
func (a Address) Keeping(keep func(key string) bool) Address {
	a.Params = slices.DeleteFunc(slices.Clone(a.Params), func(p string) bool {
		key, _, _ := strings.Cut(p, "=")
		return !keep(strings.ToLower(key))
	})
	return a
}
