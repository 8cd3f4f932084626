package httpfile

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

const exampleURL = "http://127.0.0.1:{port:web}"

// A target is a split URL. net/url cannot split one that has {port:NAME}, and its errors quote passwords.
type target struct {
	scheme     string
	userinfo   string
	host, port string // the port may be ""
	path       string // with the query
}

var (
	urlSyntax   = text.Regexp(`(?s)^(?:([A-Za-z][\w+.-]*)://)?(?:([^/?#]*)@)?([^/?#]*)([^#]*)`)
	hostAndPort = text.Regexp(`(?s)^(?:\[([^\]]*)\]|([^:]*))(?::(.*))?$`)
	localName   = text.Regexp(`^(?:[a-z\d_-]+\.)*localhost\.?$`)
	namedPort   = text.Regexp(`^` + portPattern + `$`)
	unsafeInURL = text.Regexp("%[[:xdigit:]]{2}|[^!-~]|[%\"<>\\\\^`{|}]")
)

// splitURL splits a URL. If it is only a path, the host is that of the Host header.
func splitURL(s, hostHeader string) target {
	if strings.HasPrefix(s, "/") {
		s = strings.TrimSuffix(hostHeader, "/") + s
	}
	m := urlSyntax().FindStringSubmatch(s)
	t := target{scheme: strings.ToLower(m[1]), userinfo: m[2], path: m[4]}
	m = hostAndPort().FindStringSubmatch(m[3])
	t.host, t.port = strings.ToLower(m[1]+m[2]), m[3]
	if t.scheme == "" {
		t.scheme = "http"
	}
	if !strings.HasPrefix(t.path, "/") {
		t.path = "/" + t.path
	}
	return t
}

// check returns an error unless the target is HTTP on loopback.
func (t target) check() error {
	number, err := strconv.ParseUint(t.port, 10, 16)
	isPort := t.port == "" || err == nil && number > 0 || namedPort().MatchString(t.port)
	switch {
	case t.scheme != "http" && t.scheme != "https":
		return fmt.Errorf("%s:// is not supported: want a URL such as %s/orders", t.scheme, exampleURL)
	case t.host == "" || strings.ContainsAny(t.host, " \t\"{"):
		return fmt.Errorf("want a URL such as %s/orders, or a path and a Host header", exampleURL)
	case t.loopbackIPs() == nil:
		return fmt.Errorf("the host %s is not loopback, and a sweep sends each request many times: write %s", text.Printable(t.host), exampleURL)
	case !isPort:
		return errors.New("invalid port: want 1 to 65535, or {port:NAME}")
	}
	return nil
}

// loopbackIPs returns the addresses to try, or nil if the host is not loopback.
func (t target) loopbackIPs() []string {
	if localName().MatchString(t.host) {
		return []string{"127.0.0.1", "::1"}
	}
	ip, err := netip.ParseAddr(t.host)
	if err != nil || !ip.IsLoopback() || ip.Zone() != "" {
		return nil
	}
	return []string{ip.Unmap().String()}
}

func (t target) portOrDefault() string {
	switch {
	case t.port != "":
		return t.port
	case t.scheme == "https":
		return "443"
	}
	return "80"
}

func (t target) address() string { return net.JoinHostPort(t.host, t.portOrDefault()) }

// authority returns the value of the Host header.
func (t target) authority() string {
	return strings.TrimSuffix(net.JoinHostPort(t.host, t.port), ":")
}

// escapedPath returns the path and the query for the request line. What is already escaped stays.
func (t target) escapedPath() string { return escapeUnsafe(t.path) }

// escapeUnsafe percent-encodes what no URL and no form may have.
func escapeUnsafe(s string) string {
	return unsafeInURL().ReplaceAllStringFunc(s, func(s string) string {
		if len(s) > 1 && s[0] == '%' {
			return s
		}
		return percentEncode(s)
	})
}

// cookieURL has the scheme https, because browsers send Secure cookies to loopback.
func (t target) cookieURL() *url.URL {
	path, _, _ := strings.Cut(t.escapedPath(), "?")
	return &url.URL{Scheme: "https", Host: t.authority(), Path: path}
}

var (
	idSegment      = text.Regexp(`[\d\x00]|^[[:xdigit:]]{8}(?:-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}$`)
	versionSegment = text.Regexp(`^[vV]\d+(?:\.\d+)*(?:(?:alpha|beta)\d*)?$`)
	percentEscape  = text.Regexp(`%[[:xdigit:]]{2}`)
)

// route returns the path of a sketch without its query, and with {id} for each id.
func (t target) route() string {
	path, _, _ := strings.Cut(t.path, "?")
	segments := strings.Split(path, "/")
	for i, s := range segments {
		if idSegment().MatchString(percentEscape().ReplaceAllString(s, "")) && !versionSegment().MatchString(s) {
			segments[i] = "{id}"
		}
	}
	return text.Printable(strings.Join(segments, "/"))
}
