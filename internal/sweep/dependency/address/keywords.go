package address

import (
	"cmp"
	"net"
	"net/url"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

var (
	keyword  = text.Regexp(`(\w+) *= *(?:'((?:[^'\\]|\\.)*)'|(\S*))`)
	inQuotes = strings.NewReplacer(`\'`, `'`, `\\`, `\`)
)

// FromKeywords returns the URL for a connection string of libpq, such as "host=localhost dbname=billing". The drivers that read such a string
// read the URL, too. Any other text is returned as it is.
func FromKeywords(text string) string {
	values := url.Values{}
	for _, m := range keyword().FindAllStringSubmatch(text, -1) {
		values.Set(m[1], inQuotes.Replace(m[2]+m[3]))
	}
	if !values.Has("dbname") || strings.TrimSpace(keyword().ReplaceAllString(text, "")) != "" {
		return text
	}
	take := func(key string) string {
		defer values.Del(key)
		return values.Get(key)
	}
	u := url.URL{Scheme: "postgres", Path: "/" + take("dbname")}
	if host := values.Get("host"); host != "" && !strings.HasPrefix(host, "/") { // the directory of a socket stays a parameter
		u.Host = net.JoinHostPort(take("host"), cmp.Or(take("port"), "5432"))
	}
	if values.Has("user") && values.Has("password") {
		u.User = url.UserPassword(take("user"), take("password"))
	} else if values.Has("user") {
		u.User = url.User(take("user"))
	}
	u.RawQuery = strings.NewReplacer("+", "%20", "%2F", "/").Replace(values.Encode()) // GORM reads TimeZone=Asia/Tokyo without decoding it
	return u.String()
}
