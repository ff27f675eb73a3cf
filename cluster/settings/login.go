package settings

import (
	"net"
	"net/url"
	"strings"
	"time"

	"github.com/gstorm/gstorm/internal/sys/httppath"
)

// Login has the settings of the login by OpenID Connect. There is none if Issuer is "".
type Login struct {
	Issuer, Client string
	Secret, Groups string // files
	Claim          string // has a person's groups
	Scopes         []string
	Session        time.Duration
}

// checkLogin checks the settings of the login, and the public URL, which it needs.
func (s *Settings) checkLogin(wrong *problems) {
	public := webURL(s.PublicURL)
	if s.PublicURL != "" && (public == nil || !httppath.ValidPrefix(strings.TrimSuffix(public.EscapedPath(), "/"))) {
		wrong.addf("%s is %q: expected a URL such as https://ops.example.com/gstorm", s.told("public-url"), s.PublicURL)
	}
	l := &s.Login
	if l.Issuer == "" {
		return
	}
	for _, name := range []string{"oidc-client", "oidc-secret", "oidc-groups", "public-url", "tokens", "gossip-key"} {
		if *find(name).at(s).(*string) == "" {
			wrong.addf("%s is missing: the login by OpenID Connect needs it", said(name))
		}
	}
	issuer := webURL(l.Issuer)
	if issuer == nil {
		wrong.addf("%s is %q: expected the URL of a provider, such as https://id.example.com", s.told("oidc-issuer"), l.Issuer)
	}
	encrypted := func(name string, u *url.URL) {
		if u != nil && u.Scheme != "https" && u.Hostname() != "localhost" && !net.ParseIP(u.Hostname()).IsLoopback() && !s.Insecure {
			wrong.addf("%s is %s: a login needs https, except on the loopback interface", s.told(name), u)
		}
	}
	encrypted("oidc-issuer", issuer)
	encrypted("public-url", public)
	if l.Session < time.Second {
		wrong.addf("%s is %v: expected at least a second", s.told("oidc-session"), l.Session)
	}
}

// webURL returns an HTTP URL that has no user, query or fragment, or nil.
func webURL(text string) *url.URL {
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil || strings.ContainsAny(text, "?#") {
		return nil
	}
	return u
}
