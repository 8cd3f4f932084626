package realdata

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/address"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A location says where a server is, and which of its databases is meant.
type location struct {
	product    *product // nil if the server is not known to be a database
	host, port string   // the host may be the path of a unix socket, or of its directory
	database   string
	url        string // with *** for its secrets; "" if only a connection has shown the server
}

// maxURL is the length of the longest text that is read as a URL, in bytes.
const maxURL = 4 << 10

// validHost matches a name, a path or an IP address. The remains of a misread password must not pass for a host.
var validHost = text.Regexp(`^(?:[\w./%-]*|[[:xdigit:].]*:[[:xdigit:].]*:[[:xdigit:].:]*)$`)

// locate reads a URL or HOST:PORT. ok is false for any other text.
func locate(url string) (l location, ok bool) {
	if len(url) > maxURL {
		return l, false
	}
	url = address.FromKeywords(url)
	if file := fileURL().FindString(url); file != "" {
		return location{product: inFile, database: file, url: file}, !strings.Contains(url, "memory")
	}
	return locateServer(passwordPattern(url).ReplaceAllString(url, "${1}x@"))
}

// passwordPattern returns the pattern that finds the password of a URL, even if that is not encoded.
func passwordPattern(url string) *regexp.Regexp {
	if _, ok := locateServer(oddPassword().ReplaceAllString(url, "${1}x@")); ok {
		return oddPassword()
	}
	return anyPassword()
}

// PasswordIn returns the password before the host of a URL as it is written, or "".
func PasswordIn(url string) string {
	m := passwordPattern(url).FindStringSubmatch(url)
	if m == nil {
		return ""
	}
	return strings.TrimSuffix(m[0][len(m[1]):], "@")
}

var (
	// fileURL matches the URL of a database in a file, up to its settings. Prisma has the scheme file.
	fileURL = text.Regexp(`^(?:(?:jdbc:)?sqlite3?(?:\+\w+)?:/*[^/?;][^?;]*|jdbc:h2:file:[^;]+|file:[^?]+\.(?:db|sqlite3?)\b)`)
	// oddPassword matches a password with a / or a ?, which most drivers read up to the last @. An @ after a = is in a parameter, as in ?user=a@b.
	oddPassword = text.Regexp(`^([^/]+://[^:/?[]*:)[^?;]*(?:[?;][^=]*)?@`)
	anyPassword = text.Regexp(`^([^/]+://[^:/?[]*:).*@`)
	hostAndPort = text.Regexp(`^[^\s/@]+:\d+$`)
)

func locateServer(url string) (l location, ok bool) {
	a := withoutSecrets(address.Split(url))
	a.Host, _, _ = strings.Cut(a.Host, ",") // the first server of a replica set
	const name = "URL"
	parts := dependency.Spec{Name: name, URL: a.String()}.Vars()
	l = location{product: byScheme(a.Protocol()), host: parts[name+".host"], port: parts[name+".port"], database: parts[name+".database"], url: a.String()}
	if l.host == "" {
		l.host, l.port = a.HostPort()
	}
	if l.product == nil {
		l.product = byPort(l.port)
	} else {
		l.port = cmp.Or(l.port, l.product.port)
	}
	if a.Scheme == "" && !hostAndPort().MatchString(url) {
		return l, false
	}
	return l, l.port != "" && validHost().MatchString(l.host)
}

func withoutSecrets(a address.Address) address.Address {
	const hidden = "***"
	if user, _, hasPassword := strings.Cut(a.User, ":"); hasPassword {
		a.User = user + ":" + hidden + "@"
	}
	a.Path, _, _ = strings.Cut(a.Path, ";") // the settings of some JDBC drivers
	a.Params = slices.Clone(a.Params)
	for i, p := range a.Params {
		if key, value, _ := strings.Cut(p, "="); text.IsSecretParameter(key, value) {
			a.Params[i] = key + "=" + hidden
		}
	}
	return a
}

// canBeCopied reports whether the server is a Redis without TLS.
func (l location) canBeCopied() bool {
	return l.product == redis && !strings.HasPrefix(l.url, "rediss:") && !strings.HasPrefix(l.url, "valkeys:")
}

func (l location) isSocket() bool { return strings.HasPrefix(l.host, "/") }

func (l location) isLocal() bool {
	if l.isSocket() || l.host == "" {
		return true
	}
	ip, _ := netip.ParseAddr(l.host)
	return l.host == "localhost" || ip.IsLoopback() || ip.IsUnspecified()
}

// isSame reports whether two URLs name one database.
func (l location) isSame(other location) bool {
	if l.product != other.product || l.port != other.port {
		return false
	}
	isSameHost := l.host == other.host || l.isLocal() && other.isLocal()
	return isSameHost && l.database == other.database
}

// lookupTimeout is short, because the program has just looked up the name.
const lookupTimeout = time.Second

// isAt reports whether a connection leads to the server.
func (l location) isAt(ctx context.Context, c Connection) bool {
	if c.Socket != "" {
		return l.isAtSocket(c.Socket)
	}
	if l.port != c.port() {
		return false
	}
	if l.isLocal() {
		return c.Address.Addr().IsLoopback()
	}
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	ips, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", l.host)
	return slices.ContainsFunc(ips, func(ip netip.Addr) bool { return ip.Unmap() == c.Address.Addr() })
}

// isAtSocket takes any socket of the product for that of a local URL, because MySQL's drivers use theirs for localhost.
func (l location) isAtSocket(socket string) bool {
	if l.namesSocket(socket) {
		return true
	}
	if l.product == nil || l.product != bySocket(socket) {
		return false
	}
	_, port, hasPort := strings.Cut(socket, ".s.PGSQL.")
	return l.isLocal() && (!hasPort || port == l.port)
}

// namesSocket reports whether the URL has the path of a unix socket, as in ?socket=/run/db.sock.
func (l location) namesSocket(path string) bool {
	return path != "" && (strings.Contains(l.url, path) || strings.Contains(l.url, url.QueryEscape(path)))
}

// mayBeAt reports whether an entry of --may-connect may lead to the server. It goes by the port, because a host has many names.
func (l location) mayBeAt(entry string) bool {
	return strings.HasSuffix(entry, ":"+l.port) || l.isAtSocket(entry)
}

// server returns the address of the server.
func (l location) server() string {
	if l.isSocket() {
		return l.host
	}
	return net.JoinHostPort(cmp.Or(l.host, "localhost"), l.port)
}

// A Connection is one that the program has opened or asked for, past all proxies.
type Connection struct {
	Address netip.AddrPort
	Socket  string // the path of a unix socket, in place of Address
	Process string // the name of the one that listens at Socket, or ""
	// Ask returns the product that the server has shown in its response to the sweep's ApiVersions request, or "". It may be nil.
	Ask func() string
}

func (c Connection) port() string { return portText(c.Address.Port()) }

func portText(port uint16) string { return strconv.Itoa(int(port)) }

func (c Connection) location() location {
	if c.Socket != "" {
		return location{host: c.Socket}
	}
	return location{host: c.Address.Addr().String(), port: c.port()}
}

// identify finds the product behind a connection that no URL explains. hasData is false if that is no server with data of the program.
func identify(c Connection) (l location, hasData bool) {
	l = c.location()
	if c.Socket != "" {
		l.product = cmp.Or(bySocket(c.Socket), byProcess(c.Process))
		return l, l.product != nil // most sockets are the system's, such as that of the log
	}
	l.product = byPort(l.port)
	if l.product != nil || c.Ask == nil {
		return l, true
	}
	shown := c.Ask()
	l.product = byName(shown)
	return l, shown == "" || l.product != nil // another Kafka has its own note
}
