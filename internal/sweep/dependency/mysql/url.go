// Package mysql copies a database of MySQL or MariaDB, gives each run a clone of the copy, and reads a clone's tables and the
// statements for it. See package database for the rules.
package mysql

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/address"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

// Engine is MySQL 8 or later, and MariaDB.
var Engine = database.Engine{Name: "MySQL", Schemes: []string{"mysql", "mariadb", "mysql2"}, Open: open, Speaks: speaks}

// The keys that drivers have for one setting, as keyOf returns them.
var (
	socketKeys      = []string{"socket", "unixsocket", "socketpath", "localsocket"}
	databaseKeys    = []string{"database", "dbname", "db"}
	authorityKeys   = []string{"sslca", "serversslcert"}
	certificateKeys = []string{"sslcert"}
	privateKeys     = []string{"sslkey"}
	tlsKeys         = []string{"tls", "usessl", "requiressl", "verifyservercertificate", "serversslcert"} // and all that begin with ssl
)

// keyOf returns the key of a parameter without the differences between ssl-mode, ssl_mode and sslMode.
func keyOf(key string) string {
	return strings.NewReplacer("-", "", "_", "").Replace(strings.ToLower(key))
}

// param returns the decoded value of the first parameter with one of some keys, or "".
func param(a address.Address, keys ...string) string {
	for _, p := range a.Params {
		key, value, _ := strings.Cut(p, "=")
		if !slices.Contains(keys, keyOf(key)) {
			continue
		}
		if decoded, err := url.PathUnescape(value); err == nil && a.Scheme != "jdbc:mariadb" { // that driver decodes nothing
			return decoded
		}
		return value
	}
	return ""
}

// A target is what a URL says about the server.
type target struct {
	host, socket   string
	port           uint16
	user, password string
	database       string
	security       security
	tls            *tls.Config
}

func parseTarget(a address.Address) (t target, err error) {
	u, err := url.Parse("x://" + a.User + "host" + a.Path)
	if err != nil { // its text has the password
		return t, errors.New("cannot read the URL")
	}
	host, port := a.HostPort()
	number, _ := strconv.ParseUint(port, 10, 16)
	password, _ := u.User.Password()
	t = target{
		host: host, port: uint16(number), socket: param(a, socketKeys...), security: securityOf(a),
		user: cmp.Or(u.User.Username(), param(a, "user", "username")), password: cmp.Or(password, param(a, "password"), os.Getenv("MYSQL_PWD")),
		database: cmp.Or(strings.TrimPrefix(u.Path, "/"), param(a, databaseKeys...)),
	}
	switch {
	case t.database == "":
		return t, errors.New("the URL names no database to copy: add it, as in mysql://USER@HOST/DATABASE")
	case t.user == "":
		return t, errors.New("the URL names no user: " + giveLogin)
	}
	if t.tls, err = t.security.config(a); err != nil {
		return t, fmt.Errorf("%w: %s", err, giveTLS)
	}
	return t, nil
}

func (t target) dial(ctx context.Context) (net.Conn, error) {
	if t.socket != "" {
		return new(net.Dialer).DialContext(ctx, "unix", t.socket)
	}
	return new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(t.host, strconv.Itoa(int(t.port))))
}

func (c *Clone) URL() address.Address {
	a := c.source.url.Keeping(func(key string) bool { return !slices.Contains(databaseKeys, keyOf(key)) })
	a.Path = "/" + c.name
	return a
}

// ProxyURL has no parameters that demand TLS, because a driver cannot verify the proxy. The proxy meets those demands itself.
func (c *Clone) ProxyURL(host, port string) address.Address {
	return c.URL().At(host, port).Keeping(func(key string) bool {
		key = keyOf(key)
		isForTLS := strings.HasPrefix(key, "ssl") || slices.Contains(tlsKeys, key)
		return !slices.Contains(socketKeys, key) && (!isForTLS || c.source.security < encrypted)
	})
}
