// Package httppath routes requests whose paths net/http.ServeMux alone would get wrong: those with the prefix of a reverse proxy, and
// those that end with a user's text.
package httppath

import (
	"net/http"
	"net/url"
	"regexp"
	"strings"
)

// PrefixHeader has the path under which a reverse proxy serves the server, such as /gstorm.
const PrefixHeader = "X-Forwarded-Prefix"

// validPrefix excludes what could turn a link into the URL of another host, and what needs escaping.
var validPrefix = regexp.MustCompile(`^(/[\w~-][\w.~-]*)+$`)

// ValidPrefix reports whether a path without a trailing slash can be a prefix. "" can.
func ValidPrefix(prefix string) bool { return prefix == "" || validPrefix.MatchString(prefix) }

// Prefix returns what links in the answer to a request begin with: the PrefixHeader without a trailing slash, or "" if that is missing
// or invalid.
func Prefix(r *http.Request) string {
	if prefix := strings.TrimSuffix(r.Header.Get(PrefixHeader), "/"); ValidPrefix(prefix) {
		return prefix
	}
	return ""
}

// Strip removes the prefix from the paths that begin with it, so a proxy may remove it or not. usual is the prefix of requests without
// a PrefixHeader, and may be "".
func Strip(usual string, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		prefix := Prefix(r)
		if prefix == "" {
			prefix = usual
		}
		switch path := r.URL.EscapedPath(); {
		case prefix == "":
		case path == prefix: // the links of the page are relative to the slash
			http.Redirect(w, r, prefix+"/", http.StatusTemporaryRedirect)
			return
		case strings.HasPrefix(path, prefix+"/"):
			r = r.Clone(r.Context())
			r.URL.Path, r.URL.RawPath = r.URL.Path[len(prefix):], path[len(prefix):]
			r.Header.Set(PrefixHeader, prefix)
		}
		next.ServeHTTP(w, r)
	})
}

// withRest matches patterns such as GET /drpc/{function}/{arguments...}.
var withRest = regexp.MustCompile(` /\w+/\{(\w+)\}/\{(\w+)\.\.\.\}$`)

// Verbatim is mux, except that patterns of the form METHOD /WORD/{name}/{rest...} get the rest as the client has sent it. mux would
// redirect to a path without "//", "." and "..".
func Verbatim(mux *http.ServeMux) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		path := r.URL.EscapedPath()
		if !strings.Contains(path, "//") && !strings.Contains(path, "/.") {
			mux.ServeHTTP(w, r)
			return
		}
		parts := strings.SplitN(path, "/", 4) // "", WORD, name, rest
		if len(parts) < 4 || parts[2] == "" {
			mux.ServeHTTP(w, r)
			return
		}
		handler, pattern := mux.Handler(&http.Request{Method: r.Method, Host: r.Host, URL: &url.URL{Path: "/" + parts[1] + "/name/rest"}})
		names := withRest.FindStringSubmatch(pattern)
		if names == nil {
			mux.ServeHTTP(w, r)
			return
		}
		r = r.Clone(r.Context())
		r.Pattern = pattern
		for i, name := range names[1:] {
			value, _ := url.PathUnescape(parts[2+i]) // EscapedPath is always valid
			r.SetPathValue(name, value)
		}
		handler.ServeHTTP(w, r)
	})
}
