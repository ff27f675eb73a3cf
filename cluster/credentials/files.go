// Package credentials reads the files with which agents and workers prove that they are members of their cluster. It also checks the
// certificates, seals and tokens of the requests that they get.
package credentials

import (
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"path/filepath"
	"strings"
	"time"

	"github.com/gstorm/gstorm/cluster/agent"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/identity"
	"github.com/gstorm/gstorm/cluster/internal/login"
	"github.com/gstorm/gstorm/internal/service/rights"
)

// Files are the files of an agent or a worker. Agents pass their paths to their workers as JSON. "": not used.
type Files struct {
	CA        string `json:"ca,omitempty"`
	Cert      string `json:"cert,omitempty"`
	Key       string `json:"key,omitempty"`
	PeerName  string `json:"peer_name,omitempty"`
	GossipKey string `json:"gossip_key,omitempty"`
}

// Absolute returns the files with absolute paths, for workers, which have other working directories.
func (f Files) Absolute() (Files, error) {
	for _, path := range []*string{&f.CA, &f.Cert, &f.Key, &f.GossipKey} {
		if *path == "" {
			continue
		}
		var err error
		if *path, err = filepath.Abs(*path); err != nil {
			return f, err
		}
	}
	return f, nil
}

// Security reads the files and returns the agent's or worker's security. tokens is the path of the file with the tokens of users; "":
// users need none.
func (f Files) Security(tokens string, log *slog.Logger) (s agent.Security, err error) {
	return f.SecurityWithLogin(tokens, nil, log)
}

// SecurityWithLogin is Security for an agent at which people can also log in, unless l is nil. A login needs tokens and a gossip key.
func (f Files) SecurityWithLogin(tokens string, l *Login, log *slog.Logger) (s agent.Security, err error) {
	var checks checks
	if f.GossipKey != "" {
		if s.Keys, err = identity.ReadKeys(f.GossipKey); err != nil {
			return s, err
		}
	}
	switch {
	case f.Cert != "":
		if checks.tls, err = identity.LoadTLS(identity.Files{CA: f.CA, Cert: f.Cert, Key: f.Key, Name: f.PeerName}, log); err != nil {
			return s, err
		}
		s.Server, s.Client, s.Member = checks.tls.Server(), checks.tls.Client(), checks.tls.Member
		s.Remind = checks.tls.Remind
	case len(s.Keys) > 0:
		if checks.seal, err = identity.NewSeal(s.Keys); err != nil {
			return s, err
		}
		s.Authorize = func(r *http.Request) {
			r.Header.Set("Authorization", checks.seal.Sign(purpose(r), time.Now()))
		}
	}
	if tokens != "" {
		if checks.tokens, err = identity.OpenTokens(tokens, log); err != nil {
			return s, err
		}
	}
	if l != nil {
		if tokens == "" {
			return s, errors.New("a login needs a file of tokens, because without one everybody may do everything")
		}
		if checks.login, err = l.open(s.Keys, log); err != nil {
			return s, err
		}
		s.Login = checks.login.Routes()
	}
	s.Check, s.Who, s.User = checks.check, checks.who, checks.visitor
	return s, nil
}

// checks finds out who makes a request.
type checks struct {
	tls    *identity.TLS
	seal   *identity.Seal
	tokens *identity.Tokens
	login  *login.Login
}

// user returns the owner of a request's token, or without a token of its session.
func (c *checks) user(r *http.Request) (rights.User, error) {
	secret, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	switch {
	case !ok && c.login != nil:
		return c.login.User(r)
	case !ok || c.tokens == nil:
		return rights.User{}, errors.New("it shows no token")
	}
	who, err := c.tokens.Find(secret)
	if err != nil {
		return rights.User{}, err
	}
	granted, err := rights.Parse(string(who.Role) + who.Rights) // one of them is empty
	return rights.User{Name: who.Name, Rights: granted}, err
}

// visitor implements agent.Security's User.
func (c *checks) visitor(r *http.Request, state *tls.ConnectionState) (rights.User, bool) {
	if c.tls != nil && state != nil && c.tls.Member(*state) || c.seal != nil && c.seal.Verify(r.Header.Get("Authorization"), purpose(r), time.Now()) == nil {
		return rights.User{}, false
	}
	u, err := c.user(r)
	return u, err == nil
}

// who implements agent.Security's Who.
func (c *checks) who(r *http.Request, state *tls.ConnectionState) (name string, believed bool) {
	if u, err := c.user(r); err == nil {
		return u.Name, false
	}
	switch {
	case c.tls != nil && state != nil && c.tls.Member(*state):
		return c.tls.HostName(*state), true
	case c.seal != nil && c.seal.Verify(r.Header.Get("Authorization"), purpose(r), time.Now()) == nil:
		return "a member of the cluster", true
	}
	return "", c.tokens == nil
}

// purpose returns the text that the seal of a request signs.
func purpose(r *http.Request) string { return r.Method + " " + r.URL.Path }

// check implements agent.Security's Check.
func (c *checks) check(r *http.Request, state *tls.ConnectionState, role string) error {
	if c.tls == nil && c.seal == nil && c.tokens == nil {
		return nil
	}
	if c.tls != nil && state != nil && c.tls.Member(*state) {
		return nil
	}
	shown := r.Header.Get("Authorization")
	var sealed error
	if c.seal != nil {
		if sealed = c.seal.Verify(shown, purpose(r), time.Now()); sealed == nil {
			return nil
		}
	}
	switch {
	case role == agent.Internal && c.tls == nil && c.seal == nil:
		return nil // members have nothing to show
	case role == agent.Internal:
		return errors.Join(errors.New("it is not from a member of the cluster"), sealed)
	case c.tokens == nil:
		return nil
	}
	who, err := c.user(r)
	if e, ok := errors.AsType[*identity.TokenError](err); ok && e.Known {
		return &api.Error{Kind: api.Unauthorized, Message: "the token has " + e.Reason + "; gstorm token new makes another one"}
	}
	if err == nil && !who.Has(role) {
		err = &api.Error{Kind: api.Unauthorized, Message: fmt.Sprintf("the token of %s has the role %s, and this needs %s (gstorm token new makes one)", who.Name, who.Rights, role)}
	}
	return err
}
