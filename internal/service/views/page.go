package views

import (
	"crypto/rand"
	_ "embed"
	"net/http"
	"strings"
)

//go:embed page.html
var page string

// writePage writes the page for people, which asks for the same path again as JSON.
func writePage(w http.ResponseWriter) error {
	nonce := rand.Text()
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Security-Policy", "default-src 'none'; connect-src 'self'; script-src 'nonce-"+nonce+"'; style-src 'nonce-"+nonce+"'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'")
	_, _ = w.Write([]byte(strings.ReplaceAll(page, "NONCE", nonce))) // the client may be gone
	return nil
}
