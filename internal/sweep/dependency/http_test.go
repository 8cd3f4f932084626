package dependency

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// send returns the status and the body of the response, or "cut".
func send(ctx context.Context, method, url, body string, header ...string) string {
	r, _ := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	for ; len(header) > 0; header = header[2:] {
		r.Header.Set(header[0], header[1])
	}
	response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(r)
	if err != nil {
		return "cut"
	}
	defer response.Body.Close()
	content, _ := io.ReadAll(response.Body)
	return fmt.Sprint(response.StatusCode, " ", string(content))
}

func isOrder(w string) bool { return strings.HasPrefix(w, "o-") || w == "ana" }

func TestHTTPFaults(t *testing.T) {
	var count atomic.Int32
	api := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		count.Add(1)
		n, _ := io.Copy(io.Discard, r.Body)
		fmt.Fprint(w, r.URL.RequestURI(), " ", n)
	})
	remote := httptest.NewServer(api)
	defer remote.Close()
	for _, server := range []*Server{open(t, "API="+remote.URL, Options{}), Local("API", api)} {
		p := start(t, server, Run{IsInputWord: isOrder})
		if got := send(t.Context(), "POST", p.Vars(1)["API"]+"/customers/ana/charges/17?a=1;b", strings.Repeat("x", 2*maxBody)); got != "200 /customers/ana/charges/17?a=1;b 2097152" {
			t.Errorf("the response is %q", got)
		}
		point := Point{Shape: "POST customers charges", Nth: 1, Text: "POST /customers/ana/charges/17", Writes: true}
		point.Txn = &Transaction{Writes: []Write{{Shape: point.Shape}}}
		if diff := cmp.Diff([]Point{point}, Points(nil, p.CallsSince(0))); diff != "" {
			t.Error(diff)
		}
		for _, c := range []struct {
			phase    Phase
			action   Action
			decide   func(*Trap)
			response string
			count    int32
		}{
			{Before, Cut, nil, "cut", 0}, {After, Cut, nil, "cut", 1}, {Before, Unavailable, nil, "503", 0},
			{Before, Hold, (*Trap).Release, "200", 1}, {After, Hold, (*Trap).Release, "200", 1},
			{Before, Hold, (*Trap).Drop, "cut", 0}, {After, Hold, (*Trap).Drop, "cut", 1},
		} {
			count.Store(0)
			trap, response := p.Arm(point, c.phase, c.action), make(chan string, 1)
			go func() { response <- send(t.Context(), "POST", p.Vars(2)["API"]+"/customers/o-02/charges/18", "{}") }()
			if <-trap.Triggered(); c.decide != nil {
				c.decide(trap)
			}
			if got := <-response; !strings.HasPrefix(got, c.response) || count.Load() != c.count {
				t.Errorf("%s %s: response %q after %d calls, want %s after %d", c.action, c.phase, got, count.Load(), c.response, c.count)
			}
		}
	}
}

func TestAccepted(t *testing.T) {
	arrived, respond := make(chan struct{}), make(chan struct{})
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("declined") {
			w.WriteHeader(http.StatusPaymentRequired)
		} else if r.URL.Query().Has("slow") {
			close(arrived)
			<-respond
		}
	}))
	defer api.Close()
	ended := make(chan Call, 100)
	p := start(t, open(t, "API="+api.URL+"/v1", Options{Calls: []string{"post /charges", "* /v1/orders/*", "POST /refunds"}, CallsKey: "X-Request-Id"}),
		Run{IsInputWord: isOrder, Observe: func(c Call) { ended <- c }})
	for _, c := range [][]string{
		{"POST", "/charges", "o-01"}, {"POST", "/charges", "o-01"},
		{"POST", "/charges", "o-02", "Idempotency-Key", "a"}, {"POST", "/charges", "o-02 again", "Idempotency-Key", "a"},
		{"POST", "/charges", "o-03", "X-Request-Id", "b"}, {"POST", "/charges", "o-03", "X-Request-Id", "b"},
		{"POST", "/charges?declined", "o-04", "Idempotency-Key", "c"}, {"POST", "/charges", "o-04", "Idempotency-Key", "c"},
		{"POST", "/charges", "to=ana%40example.org", "Content-Type", "application/x-www-form-urlencoded"},
		{"POST", "/quotes", "o-05"}, {"GET", "/charges", ""},
		{"PUT", "/orders/last", "o-06 at noon"}, {"PUT", "/orders/last", "o-06 at night"}, {"PUT", "/orders/last", "o-07"},
		{"DELETE", "/orders/o-08", ""}, {"DELETE", "/orders/o-08", ""},
	} {
		send(t.Context(), c[0], p.Vars(1)["API"]+c[1], c[2], c[3:]...)
		<-ended
	}
	ctx, kill := context.WithCancel(t.Context())
	go func() {
		<-arrived
		kill()
	}()
	send(ctx, "POST", p.Vars(1)["API"]+"/charges?slow", "o-09")
	close(respond)
	<-ended
	const charge = "POST /v1/charges "
	want := map[string][]string{
		"post /charges": {
			charge + "o-01", charge + "o-01", charge + "o-02", charge + "o-03", charge + "o-04", charge + "to=ana@example.org", "POST /v1/charges?slow o-09",
		},
		"* /v1/orders/*": {"PUT /v1/orders/last o-06 at night", "PUT /v1/orders/last o-07", "DELETE /v1/orders/o-08"},
		"POST /refunds":  nil,
	}
	if diff := cmp.Diff(want, p.Accepted()); diff != "" {
		t.Error(diff)
	}
}

func TestAcceptedByRoute(t *testing.T) {
	api := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer api.Close()
	ended := make(chan Call, 100)
	hasID := func(call []byte) bool { return strings.Contains(string(call), "o-0") }
	p := start(t, open(t, "API="+api.URL+"/hooks", Options{CallsKey: "X-Request-Id"}), Run{IsInputWord: isOrder, HasID: hasID, Observe: func(c Call) { ended <- c }})
	for _, c := range [][]string{
		{"POST", "/v1/charges", "o-01"}, {"POST", "/v1/charges/", "o-01"},
		{"POST", "/v1/charges", "o-02", "Idempotency-Key", "a"}, {"POST", "/v1/charges", "o-02", "Idempotency-Key", "a"},
		{"POST", "/v1/charges", "o-03", "X-Request-Id", "b"}, {"POST", "/v1/charges", "o-03", "X-Request-Id", "b"},
		{"POST", "/v1/charges", "a probe"}, {"POST", "/metrics", "7"}, {"GET", "/orders/o-04", ""},
		{"PUT", "/orders/o-04/lines/17", ""}, {"PUT", "/orders/o-04/lines/17", ""}, {"POST", "/mail/ana@example.org", "o-05"},
	} {
		send(t.Context(), c[0], p.Vars(1)["API"]+c[1], c[2], c[3:]...)
		<-ended
	}
	const charge = "POST /hooks/v1/charges"
	want := map[string][]string{
		"POST /v1/charges":      {charge + " o-01", charge + "/ o-01", charge + " o-02", charge + " o-03"},
		"POST /metrics":         nil,
		"PUT /orders/*/lines/*": {"PUT /hooks/orders/o-04/lines/17"},
		"POST /mail/*":          {"POST /hooks/mail/ana@example.org o-05"},
	}
	if diff := cmp.Diff(want, p.Accepted()); diff != "" {
		t.Error(diff)
	}
	if err := CheckCalls(slices.Collect(maps.Keys(want))); err != nil {
		t.Errorf("a route is no value of --calls: %v", err)
	}
}

func TestCheckCalls(t *testing.T) {
	for _, pattern := range []string{"", "/charges", "POST", "POST charges", "POST /a /b", "POST /a?b=1", "POST /orders/{id}", "/a POST", "POST /\xff"} {
		if CheckCalls([]string{pattern}) == nil {
			t.Errorf("%q is accepted", pattern)
		}
	}
}

func TestStub(t *testing.T) {
	dir := t.TempDir()
	for name, content := range map[string]string{"ok.json": "\ufeff{\"id\": 1}\r\n", "ok.bin": "\x00\r\n\xff", "bad.json": "{"} {
		check(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
	for url, want := range map[string]string{"stub": "200 {}", "stub:ok.json": "200 {\"id\": 1}\n", "stub:ok.bin": "200 \x00\r\n\xff"} {
		server := open(t, "API="+url, Options{Dir: dir})
		if got := send(t.Context(), "POST", start(t, server, Run{}).Vars(0)["API"]+"/charges", "o-01"); got != want || server.Describe() != "" {
			t.Errorf("%s: response %q, want %q; described as %q", url, got, want, server.Describe())
		}
	}
	for _, file := range []string{"missing.json", "bad.json"} {
		if _, err := Open(t.Context(), Spec{"API", "stub:" + file}, Options{Dir: dir}); err == nil || !strings.Contains(err.Error(), file) {
			t.Errorf("%s: error %v", file, err)
		}
	}
}

func TestRedirect(t *testing.T) {
	mux := http.NewServeMux()
	mux.HandleFunc("POST /charges/", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("POST /charges", func(w http.ResponseWriter, r *http.Request) { // as Flask does
		http.Redirect(w, r, "http://"+r.Host+"/charges/", http.StatusPermanentRedirect)
	})
	mux.HandleFunc("GET /to", func(w http.ResponseWriter, r *http.Request) { w.Header().Set("Location", r.FormValue("url")) })
	api := httptest.NewServer(mux)
	defer api.Close()
	p := start(t, open(t, "API="+api.URL, Options{Calls: []string{"POST /charges"}}), Run{})
	client, proxy := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}, p.Vars(2)["API"]
	response, err := client.Post(proxy+"/charges", "text/plain", strings.NewReader("o-01"))
	check(t, err)
	response.Body.Close()
	if diff := cmp.Diff([]string{"POST /charges/ o-01"}, p.Accepted()["POST /charges"]); diff != "" {
		t.Error(diff)
	}

	port := p.Vars(0)["API.port"]
	for location, want := range map[string]string{
		api.URL + "/a%2Fb?c=%20+d#e": proxy + "/a%2Fb?c=%20+d#e",
		"//LOCALHOST:" + port + "/a": proxy + "/a",
		"/a":                         "/a",
		api.URL + "0/a":              api.URL + "0/a",
		"http://other.test:" + port:  "http://other.test:" + port,
	} {
		response, err := client.Get(proxy + "/to?url=" + url.QueryEscape(location)) // status 200 is not followed
		check(t, err)
		response.Body.Close()
		if got := response.Header.Get("Location"); got != want {
			t.Errorf("%s has become %s, want %s", location, got, want)
		}
	}
}

func TestHTTP2(t *testing.T) {
	api := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, r.Header["Upgrade"]) }))
	api.Config.Protocols = new(http.Protocols)
	api.Config.Protocols.SetHTTP1(true)
	api.Config.Protocols.SetUnencryptedHTTP2(true)
	api.Start()
	defer api.Close()
	transport := &http.Transport{Protocols: new(http.Protocols)}
	transport.Protocols.SetUnencryptedHTTP2(true)
	defer transport.CloseIdleConnections()
	client, notices := &http.Client{Transport: transport}, make(chan string, 10)
	options := Options{Notice: func(s string) { notices <- s }}

	p := start(t, open(t, "API="+api.URL, options), Run{})
	if _, err := client.Get(p.Vars(1)["API"]); err == nil || len(notices) != 1 || !strings.Contains(<-notices, "--dependency API=HOST:PORT") {
		t.Errorf("error %v, want one and a notice that names HOST:PORT", err)
	}
	if got := send(t.Context(), "GET", p.Vars(1)["API"], "", "Connection", "Upgrade, HTTP2-Settings", "Upgrade", "h2c"); got != "200 []" {
		t.Errorf("the response is %q, want a server that is offered no upgrade", got)
	}

	p = start(t, open(t, "API="+api.Listener.Addr().String(), options), Run{})
	response, err := client.Get("http://" + p.Vars(1)["API"])
	check(t, err)
	response.Body.Close()
}

func TestUnknownCertificate(t *testing.T) {
	api := httptest.NewUnstartedServer(nil)
	api.Config.ErrorLog = silent
	api.StartTLS()
	defer api.Close()
	notices := make(chan string, 10)
	server := open(t, "API="+api.URL, Options{Notice: func(s string) { notices <- s }})
	for range 2 {
		if got := send(t.Context(), "POST", start(t, server, Run{}).Vars(1)["API"], "o-01"); got != "cut" {
			t.Errorf("the response is %q", got)
		}
	}
	if len(notices) != 1 {
		t.Fatalf("%d notices, want 1", len(notices))
	}
	if notice := <-notices; !strings.Contains(notice, "failed to verify certificate") || runtime.GOOS == "linux" && !strings.Contains(notice, "SSL_CERT_FILE") {
		t.Errorf("the notice is %q", notice)
	}
}
