package views

import (
	"crypto/rand"
	_ "embed"
	"net/http"
	"slices"
	"strings"
)

//go:embed page.html
var page string

// IsPage reports whether a request that was routed by one of the Patterns gets the page for people. That is the same for all views, and
// needs no token, because a browser can't send one when it opens an address.
func IsPage(r *http.Request) bool {
	return strings.Contains(r.Header.Get("Accept"), "text/html") && slices.Contains(Patterns, r.Pattern)
}

// writePage writes the page for people, which asks for the same path again as JSON.
func writePage(w http.ResponseWriter, r *http.Request) error {
	nonce := rand.Text()
	root := "./" + strings.Repeat("../", strings.Count(r.URL.EscapedPath(), "/")-1) // relative, because a proxy may add a prefix
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Security-Policy", "default-src 'none'; connect-src 'self'; script-src 'nonce-"+nonce+"'; style-src 'nonce-"+nonce+"'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'")
	_, _ = w.Write([]byte(strings.NewReplacer("NONCE", nonce, "ROOT", root).Replace(page))) // the client may be gone
	return nil
}
