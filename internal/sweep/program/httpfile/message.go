package httpfile

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// A message is a request with all its values.
type message struct {
	method  string
	target  target
	headers []header
	cookies []*http.Cookie
	body    string
}

type header struct{ name, value string }

func (m *message) header(name string) string {
	for _, h := range m.headers {
		if strings.EqualFold(h.name, name) {
			return h.value
		}
	}
	return ""
}

// droppedHeaders are not sent as the file has them. Accept-Encoding is among them, because a compressed response has no values to read.
var droppedHeaders = []string{"host", "content-length", "transfer-encoding", "connection", "expect", "accept-encoding"}

// encode returns the request in HTTP/1.1.
func (m *message) encode() []byte {
	var b bytes.Buffer
	write := func(name, value string) { fmt.Fprintf(&b, "%s: %s\r\n", name, value) }
	fmt.Fprintf(&b, "%s %s HTTP/1.1\r\n", m.method, m.target.escapedPath())
	host := m.header("Host")
	if strings.Contains(host, "/") { // it is a URL
		host = ""
	}
	write("Host", cmp.Or(host, m.target.authority()))
	var cookies []string
	for _, h := range m.headers {
		switch name := strings.ToLower(h.name); {
		case name == "cookie":
			cookies = append(cookies, h.value)
		case name == "authorization":
			write(h.name, encodeBasic(h.value))
		case !slices.Contains(droppedHeaders, name):
			write(h.name, h.value)
		}
	}
	for _, c := range m.cookies {
		cookies = append(cookies, c.String())
	}
	if len(cookies) > 0 {
		write("Cookie", strings.Join(cookies, "; "))
	}
	if m.target.userinfo != "" && m.header("Authorization") == "" {
		write("Authorization", basicFromURL(m.target))
	}
	if m.header("User-Agent") == "" {
		write("User-Agent", "fencepost")
	}
	if m.body != "" || !slices.Contains(readingMethods, m.method) {
		write("Content-Length", fmt.Sprint(len(m.body)))
	}
	write("Connection", "close")
	b.WriteString("\r\n" + m.body)
	return b.Bytes()
}

var plainBasic = text.Regexp(`(?i)^Basic\s+([^\s:]*)(?::|\s+)(.*)$`)

// encodeBasic encodes "Basic user password" and "Basic user:password". Other values stay as they are.
func encodeBasic(value string) string {
	m := plainBasic().FindStringSubmatch(value)
	if m == nil || m[1] == "" && !strings.Contains(value, ":") {
		return value
	}
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(m[1]+":"+m[2]))
}

func basicFromURL(t target) string {
	credentials, err := url.PathUnescape(t.userinfo)
	if err != nil {
		credentials = t.userinfo
	}
	if !strings.Contains(credentials, ":") {
		credentials += ":"
	}
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(credentials))
}
