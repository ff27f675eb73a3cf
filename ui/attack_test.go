package ui_test

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/ui"
	"github.com/gstorm/gstorm/ui/uitest"
)

// TestForeignPagesCanReadNothing: neither by a script nor blindly, whatever way the request has come; a link may be followed.
func TestForeignPagesCanReadNothing(t *testing.T) {
	loopback, lan := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 7777}, &net.TCPAddr{IP: net.IPv4(10, 0, 0, 1), Port: 7777}
	const tap, script = "/v1/topologies/words/tap?component=split&rate=1000", "/api/v1/topology/summary?callback=f"
	const call, browser = "/drpc/echo/x", "User-Agent: Mozilla/5.0|Accept-Language: en"
	for _, c := range []struct {
		path    string
		local   net.Addr
		tls     bool
		headers string
		ok      bool
	}{
		{tap, loopback, false, "Sec-Fetch-Site: cross-site|Sec-Fetch-Mode: no-cors", false},
		{tap, lan, true, "Sec-Fetch-Site: cross-site|Sec-Fetch-Mode: cors", false},
		{tap, loopback, false, "Sec-Fetch-Site: cross-site|Sec-Fetch-Mode: navigate", true},
		{tap, loopback, false, "Sec-Fetch-Site: same-origin|Sec-Fetch-Mode: cors", true},
		{tap, lan, false, "", true},
		{script, loopback, false, "Sec-Fetch-Site: cross-site|Sec-Fetch-Mode: no-cors", false},
		{script, lan, false, "", false}, // a browser does not say there where it comes from
		{script, lan, true, "", true},
		{script, loopback, false, "", true},
		{script, lan, false, "Sec-Fetch-Site: none", true}, // passed on by an agent
		{script, loopback, false, "Sec-Fetch-Site: same-site|Sec-Fetch-Mode: no-cors", false},
		{script, loopback, false, "Sec-Fetch-Site: same-site|Sec-Fetch-Mode: navigate|Sec-Fetch-Dest: iframe", false},
		{script, loopback, false, browser, false}, // by a proxy without TLS
		{call, loopback, false, "Sec-Fetch-Site: cross-site|Sec-Fetch-Mode: navigate|Sec-Fetch-Dest: iframe", false},
		{call, loopback, false, "Sec-Fetch-Site: same-site|Sec-Fetch-Mode: navigate|Sec-Fetch-Dest: document", false},
		{call, loopback, false, "Sec-Fetch-Site: none|Sec-Fetch-Mode: navigate|Sec-Fetch-Dest: document", true},
		{call, lan, false, browser, false},
		{call, lan, false, browser + "|Gstorm-Request: 1", true},
		{call, lan, false, "User-Agent: Mozilla/5.0 PowerShell/7.4", true},
	} {
		r := httptest.NewRequest(http.MethodGet, "http://10.0.0.1:7777"+c.path, nil)
		r = r.WithContext(context.WithValue(r.Context(), http.LocalAddrContextKey, c.local))
		if c.tls {
			r.TLS = new(tls.ConnectionState)
		}
		for _, h := range strings.Split(c.headers, "|") {
			key, value, _ := strings.Cut(h, ": ")
			r.Header.Set(key, value)
		}
		if err := ui.Guard(r); (err == nil) != c.ok {
			t.Errorf("%s at %v, TLS %v, %q: %v", c.path, c.local, c.tls, c.headers, err)
		}
	}
}

// TestWhatIsPassedOnIsLetThroughOnce: what a browser says is about the agent that it asked, and is checked there.
func TestWhatIsPassedOnIsLetThroughOnce(t *testing.T) {
	for _, method := range []string{http.MethodGet, http.MethodPost} {
		in := httptest.NewRequest(method, "http://10.0.0.1:7777/api/v1/topology/summary?callback=f", nil)
		in.Header.Set("Origin", "http://10.0.0.1:7777")
		in.Header.Set("Sec-Fetch-Site", "same-origin")
		in.Header.Set(ui.RequestHeader, "1")
		if err := ui.Guard(in); err != nil {
			t.Fatal(err)
		}
		out := in.Clone(t.Context())
		out.Host = "10.0.0.2:7777"
		ui.PassOn(in, out)
		if err := ui.Guard(out); err != nil {
			t.Errorf("%s: %v", method, err)
		}
	}
}

// longest is more than any answer with an error has: JSON may have six bytes for one of the message.
const longest = 6 * 2100

// TestLongNamesAreNotRepeated: whatever somebody asks for, the answer is short, though JSON may have six bytes for one.
func TestLongNamesAreNotRepeated(t *testing.T) {
	server := uitest.NewServer(t)
	long := strings.Repeat("%3Cx%3E", 50_000)
	for _, path := range []string{
		"/v1/topologies/" + long + "/view", "/v1/topologies/words/components/" + long + "/view", "/v1/overview?" + long + "=1", "/v1/topologies/words/history?since=" + long,
		"/v1/topologies/words/history?component=" + long, "/v1/live?topology=" + long, "/v1/live?overview=" + long, "/v1/topologies/words/tap?component=" + long,
		"/v1/topologies/words/tap?component=split&stream=" + long, "/v1/topologies/words/logs?q=" + long, "/v1/topologies/words/logs?q={%22level%22:%22" + long + "%22}",
		"/api/v1/topology/" + long, "/api/v1/topology/words?window=" + long, "/api/v1/topology/words/component/" + long, "/api/v1/owner-resources/" + long, "/" + long,
		"/api/v1/supervisor?id=" + long, "/page/" + long,
	} {
		status, text := server.Ask(t, http.MethodGet, path, "")
		if len(text) > longest || strings.Contains(text, "<x>") && !strings.Contains(text, "404 page") || status == http.StatusInternalServerError {
			t.Errorf("%s...: %d, %d bytes: %.300s", path[:min(len(path), 60)], status, len(text), text)
		}
	}
	for _, path := range []string{"/api/v1/topology/words/kill/" + long, "/api/v1/topology/" + long + "/activate"} {
		if status, text := server.Ask(t, http.MethodPost, path, `{"wait": 0}`); len(text) > longest || status == http.StatusInternalServerError || status == http.StatusNoContent {
			t.Errorf("%s...: %d, %d bytes: %.300s", path[:60], status, len(text), text)
		}
	}
}
