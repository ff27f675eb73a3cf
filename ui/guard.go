package ui

import (
	"net"
	"net/http"
	"os"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/monitor"
	"github.com/gstorm/gstorm/ui/socket"
)

// RequestHeader is a header that a browser must send with a request that changes something. gstorm's page sets it. Pages of other sites
// can't.
const RequestHeader = "Gstorm-Request"

// Guard returns an *monitor.Error if a page of another site made the browser of its reader send a request. Browsers say where a request
// that changes something comes from, by Origin or Sec-Fetch-Site. Programs send neither, and are let through.
//
// Guard also refuses requests by the loopback for a foreign host name, because the DNS of an attacker can lead any name there. names are
// the names that this machine has besides its own.
func Guard(r *http.Request, names ...string) error {
	if err := checkHost(r, names); err != nil {
		return err
	}
	if r.Method == http.MethodGet || r.Method == http.MethodHead {
		return checkReader(r)
	}
	origin, site := r.Header.Get("Origin"), r.Header.Get("Sec-Fetch-Site")
	if origin == "" && site == "" {
		return nil
	}
	if origin != "" {
		if !socket.SameOrigin(r) {
			return &monitor.Error{Kind: monitor.Forbidden, Message: "requests of web pages are only accepted from gstorm's own page, not from " + origin +
				"; a proxy has to set X-Forwarded-Host"}
		}
	}
	if site != "" && site != "same-origin" && site != "none" {
		return &monitor.Error{Kind: monitor.Forbidden, Message: "requests of web pages are only accepted from gstorm's own page"}
	}
	if r.Header.Get(RequestHeader) != "1" {
		return &monitor.Error{Kind: monitor.Forbidden, Message: "browsers must send the header " + RequestHeader + ": 1"}
	}
	return nil
}

// checkReader refuses a GET request that a page of another origin makes: it could read a script (Storm's callback=), a function has effects,
// and a tap makes work for the workers even if nobody can read the answer. A link on such a page may be followed, except to a function.
func checkReader(r *http.Request) error {
	site, target := r.Header.Get("Sec-Fetch-Site"), r.Header.Get("Sec-Fetch-Dest")
	calls := strings.HasPrefix(r.URL.Path, "/drpc/")
	link := r.Header.Get("Sec-Fetch-Mode") == "navigate" && (target == "" || target == "document")
	switch {
	case site == "same-origin" || site == "none":
	case site != "" && (calls || !link):
		return &monitor.Error{Kind: monitor.Forbidden, Message: "requests of pages of other origins are not accepted"}
	case site != "":
	// Browsers send Sec-Fetch-Site only by TLS and to the loopback.
	case r.URL.Query().Has("callback") && (r.TLS == nil && !onLoopback(r) || anyPageCanSend(r)):
		return &monitor.Error{Kind: monitor.Forbidden, Message: "a callback needs TLS, because only then browsers report that the page is of the same origin"}
	case calls && anyPageCanSend(r):
		return &monitor.Error{Kind: monitor.Forbidden, Message: "a browser can call functions only by TLS, or with the header " + RequestHeader +
			": 1, because otherwise it does not report which page asks"}
	}
	return nil
}

// anyPageCanSend reports whether a request is from a browser, and has no header that pages of other origins can't add. They can't remove
// those by which a browser is recognized either.
func anyPageCanSend(r *http.Request) bool {
	return strings.HasPrefix(r.UserAgent(), "Mozilla/") && len(r.Header["Accept-Language"]) > 0 &&
		r.Header.Get(RequestHeader) != "1" && !strings.HasPrefix(r.Header.Get("Authorization"), "Bearer ")
}

// PassOn prepares a request that Guard has let through for another agent, so that the Guard there lets it through, too. The headers of the
// browser are about the first agent.
func PassOn(in, out *http.Request) {
	out.Header.Del("Origin")
	out.Header.Del("Sec-Fetch-Site")
	if in.Method == http.MethodGet || in.Method == http.MethodHead {
		out.Header.Set("Sec-Fetch-Site", "none")
	}
}

// onLoopback reports whether a request came to a loopback address.
func onLoopback(r *http.Request) bool {
	local, _ := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	if local == nil {
		return false
	}
	address, _, err := net.SplitHostPort(local.String())
	return err == nil && net.ParseIP(address).IsLoopback()
}

// checkHost ignores X-Forwarded-Host, because a page whose name leads here can set that.
func checkHost(r *http.Request, names []string) error {
	if r.TLS != nil || !onLoopback(r) {
		return nil // with TLS the certificate says which names are right
	}
	host := r.Host
	if h, _, err := net.SplitHostPort(host); err == nil {
		host = h
	}
	host = strings.ToLower(strings.Trim(host, "[]"))
	own, err := os.Hostname()
	if host == "" || net.ParseIP(host) != nil || host == "localhost" || strings.HasSuffix(host, ".localhost") ||
		err == nil && host == strings.ToLower(own) || slices.Contains(names, host) {
		return nil
	}
	return &monitor.Error{Kind: monitor.Forbidden, Message: "this server is not " + host + "; a proxy has to send that name as X-Forwarded-Host, and the server's address as Host"}
}
