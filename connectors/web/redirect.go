package web

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// mostRedirects limits the redirects of a request, as net/http does by default.
const mostRedirects = 10

// publicHeaders are the headers that never have credentials.
var publicHeaders = []string{"Accept", "Content-Type", "User-Agent"}

// redirects returns the function for http.Client.CheckRedirect. own are the user's headers. By itself, net/http turns a POST into a GET
// without a body, and sends all but a few well-known headers to any host.
func redirects(own map[string]string) func(next *http.Request, via []*http.Request) error {
	return func(next *http.Request, via []*http.Request) (err error) {
		if len(via) >= mostRedirects {
			return fmt.Errorf("stopped after %d redirects", mostRedirects)
		}
		first, last, status := via[0], via[len(via)-1], next.Response.StatusCode
		if last.Method != http.MethodGet && status != http.StatusSeeOther { // 303 says that the request was handled
			if status == http.StatusFound { // it can mean "handled", "moved" or "log in first"
				return http.ErrUseLastResponse
			}
			next.Method, next.ContentLength, next.Header = last.Method, first.ContentLength, first.Header.Clone()
			next.GetBody = first.GetBody
			if next.Body, err = first.GetBody(); err != nil {
				return err
			}
		}
		foreign := func(r *http.Request) bool { return !sameServer(first.URL, r.URL) }
		if foreign(next) || slices.ContainsFunc(via, foreign) {
			next.Header.Del("Referer") // the URL can have a token
			for name := range own {
				if !slices.Contains(publicHeaders, http.CanonicalHeaderKey(name)) {
					next.Header.Del(name)
				}
			}
		}
		return nil
	}
}

// sameServer reports whether credentials for one URL may go to another: it has the same origin, or only changes to HTTPS.
func sameServer(from, to *url.URL) bool {
	port := func(u *url.URL) string {
		return u.Scheme + ":" + cmp.Or(u.Port(), map[string]string{"http": "80", "https": "443"}[u.Scheme])
	}
	return strings.EqualFold(from.Hostname(), to.Hostname()) && (port(from) == port(to) || port(from) == "http:80" && port(to) == "https:443")
}
