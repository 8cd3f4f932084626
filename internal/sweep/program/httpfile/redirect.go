package httpfile

import (
	"net/http"
	"net/url"
	"strings"
)

// maxRedirects is the number of redirects that one send follows.
const maxRedirects = 10

// AsksAgain reports whether a status asks the caller to send the same request to another URL.
func AsksAgain(status int) bool {
	return status == http.StatusTemporaryRedirect || status == http.StatusPermanentRedirect
}

// redirected returns the call that a response asks for, or nil. It changes only the path, so it cannot lead to another server.
func (c *Call) redirected(response *http.Response) *Call {
	location := response.Header.Get("Location")
	if !AsksAgain(response.StatusCode) || location == "" || c.hops == maxRedirects || c.caller.file.templates[c.index].noRedirects {
		return nil
	}
	base, err := url.Parse(c.target.scheme + "://" + c.target.authority() + c.target.escapedPath())
	if err != nil {
		return nil
	}
	u, err := base.Parse(location)
	if err != nil || u.Scheme != c.target.scheme {
		return nil
	}
	addressOf := func(authority string) string { return splitURL(u.Scheme+"://"+authority, "").address() }
	host := c.message.header("Host") // the server builds its URLs from that
	if to := addressOf(u.Host); u.Host == "" || to != c.target.address() && to != addressOf(host) {
		return nil
	}
	m := c.message
	m.target.path = u.RequestURI()
	next := c.caller.newCall(c.index, m)
	next.hops = c.hops + 1
	return next
}

// followedBy returns the index of the request whose redirect a request follows by itself, or -1: its URL is the Location, and its method is the same.
func (f *File) followedBy(i int) int {
	url := f.templates[i].url
	if len(url) == 0 {
		return -1
	}
	r := url[len(url)-1].response
	if r == nil || !strings.EqualFold(r.header, "Location") || f.Requests[r.request].Method != f.Requests[i].Method {
		return -1
	}
	return r.request
}
