package login_test

import (
	"bytes"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/oauth2-proxy/mockoidc"

	"github.com/gstorm/gstorm/cluster/identity"
	"github.com/gstorm/gstorm/cluster/internal/login"
)

const public = "https://ops.example.com/gstorm/"

// world is a provider on the loopback, and the options of agents that use it. Requests to the agents use no network.
type world struct {
	*testing.T
	provider *mockoidc.MockOIDC
	options  login.Options
	groups   string // the file
	later    time.Duration
}

func newWorld(t *testing.T) *world {
	w := &world{T: t, groups: filepath.Join(t.TempDir(), "groups")}
	var err error
	w.provider, err = mockoidc.Run()
	w.must(err)
	t.Cleanup(func() { _ = w.provider.Shutdown() })
	w.must(os.WriteFile(w.groups, []byte("# who may do what\nsre admin\nShop Team  operate:shop-*\nShop Team call:bank\n"), 0o600))
	log := slog.New(slog.NewTextHandler(t.Output(), nil))
	groups, err := identity.OpenGroups(w.groups, log)
	w.must(err)
	w.options = login.Options{
		Issuer: w.provider.Issuer(), Client: w.provider.ClientID, Secret: w.provider.ClientSecret, Scopes: []string{"profile", "email", "groups"}, Claim: "groups",
		Groups: groups, PublicURL: public, Session: time.Hour, Keys: [][]byte{bytes.Repeat([]byte{1}, 32)}, Log: log, Now: func() time.Time { return time.Now().Add(w.later) },
	}
	return w
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// agent returns a new one, so nothing can be kept between requests.
func (w *world) agent() *login.Login {
	l, err := login.New(w.options)
	w.must(err)
	return l
}

func request(method, address string, cookies []*http.Cookie) *http.Request {
	r := httptest.NewRequest(method, strings.Replace(address, "/gstorm/", "/", 1), nil)
	for _, c := range cookies {
		r.AddCookie(c)
	}
	return r
}

type answer struct {
	status         int
	location, body string
	cookies        []*http.Cookie // that are set, and not deleted
}

func (w *world) ask(method, address string, cookies []*http.Cookie) answer {
	r, out := request(method, address, cookies), httptest.NewRecorder()
	w.agent().Routes()[method+" "+r.URL.Path].ServeHTTP(out, r)
	a := answer{status: out.Code, location: out.Header().Get("Location"), body: out.Body.String()}
	for _, line := range out.Header()["Set-Cookie"] {
		c, err := http.ParseSetCookie(line)
		w.must(err)
		if !c.Secure || !c.HttpOnly || c.SameSite != http.SameSiteLaxMode || c.Path != "/gstorm/" {
			w.Errorf("the cookie is %s", line)
		}
		if c.MaxAge > 0 {
			a.cookies = append(a.cookies, c)
		}
	}
	return a
}

// authorize has the provider answer a redirect, whose parameters change may change first. It returns where the provider sends the browser.
func (w *world) authorize(address string, who mockoidc.User, change func(url.Values)) string {
	u, err := url.Parse(address)
	w.must(err)
	query := u.Query()
	if query.Get("code_challenge_method") != "S256" || query.Get("nonce") == "" || query.Get("redirect_uri") != public+"login/callback" {
		w.Fatalf("the provider is asked for %s", address)
	}
	if change != nil {
		change(query)
	}
	u.RawQuery = query.Encode()
	w.provider.QueueUser(who)
	r, err := http.NewRequestWithContext(w.Context(), http.MethodGet, u.String(), nil)
	w.must(err)
	response, err := http.DefaultTransport.RoundTrip(r)
	w.must(err)
	_, _ = io.Copy(io.Discard, response.Body)
	w.must(response.Body.Close())
	return response.Header.Get("Location")
}

func (w *world) logIn(who mockoidc.User, next string) answer {
	begun := w.ask(http.MethodGet, public+"login?next="+url.QueryEscape(next), nil)
	return w.ask(http.MethodGet, w.authorize(begun.location, who, nil), begun.cookies)
}

// user returns the name and rights of a session, or "".
func (w *world) user(cookies []*http.Cookie) string {
	u, err := w.agent().User(request(http.MethodGet, public, cookies))
	if err != nil {
		return ""
	}
	return u.Name + " " + u.String()
}

func ann() *mockoidc.MockUser {
	return &mockoidc.MockUser{Subject: "17", Email: "ann@example.com", EmailVerified: true, Groups: []string{"Shop Team", "choir"}}
}

func TestASessionWorksOnEveryAgentUntilItEnds(t *testing.T) {
	w := newWorld(t)
	a := w.logIn(ann(), "#/topology/shop-a")
	const want = "ann@example.com operate:shop-*;call:bank"
	if got := w.user(a.cookies); got != want || a.location != public+"#/topology/shop-a" {
		t.Fatalf("%q after %+v", got, a)
	}
	w.must(w.provider.Shutdown())
	usual, other := w.options, bytes.Repeat([]byte{2}, 32)
	for name, c := range map[string]struct {
		change func()
		valid  bool
	}{
		"the provider is down":  {func() {}, true},
		"before its end":        {func() { w.later = 50 * time.Minute }, true},
		"after its end":         {func() { w.later = time.Hour }, false},
		"a new first key":       {func() { w.options.Keys = [][]byte{other, usual.Keys[0]} }, true},
		"another gossip key":    {func() { w.options.Keys = [][]byte{other} }, false},
		"another client secret": {func() { w.options.Secret = "new" }, false},
	} {
		w.options, w.later = usual, 0
		if c.change(); (w.user(a.cookies) == want) != c.valid {
			t.Errorf("%s: %q", name, w.user(a.cookies))
		}
	}
	w.options, w.later = usual, 0
	for i := range a.cookies[0].Value {
		changed := *a.cookies[0]
		changed.Value = changed.Value[:i] + map[bool]string{true: "B", false: "A"}[changed.Value[i] == 'A'] + changed.Value[i+1:]
		if w.user([]*http.Cookie{&changed}) != "" || w.user([]*http.Cookie{&changed, a.cookies[0]}) != want {
			t.Errorf("a cookie that is changed at %d counts", i)
		}
	}
	if down := w.ask(http.MethodGet, public+"login", nil); down.status != http.StatusBadGateway || !strings.Contains(down.body, "oidc-issuer") {
		t.Errorf("without the provider: %+v", down)
	}
	for text, want := range map[string]string{"Shop Team read\n": "ann@example.com read", "sre admin\n\n\n": ""} {
		if w.must(os.WriteFile(w.groups, []byte(text), 0o600)); w.user(a.cookies) != want {
			t.Errorf("with the groups %q: %q", text, w.user(a.cookies))
		}
	}
}

// claimed is a user whose ID token has other claims, and who has others in the user info.
type claimed struct {
	token jwt.MapClaims
	info  string
}

func (claimed) ID() string                          { return "17" }
func (c claimed) Userinfo([]string) ([]byte, error) { return []byte(c.info), nil }

func (c claimed) Claims(_ []string, base *mockoidc.IDTokenClaims) (jwt.Claims, error) {
	all := jwt.MapClaims{"iss": base.Issuer, "aud": base.Audience, "sub": base.Subject, "exp": base.ExpiresAt, "nonce": base.Nonce, "groups": []string{"sre"}}
	for name, value := range c.token {
		all[name] = value
	}
	return all, nil
}

func TestWhatProvidersSay(t *testing.T) {
	w := newWorld(t)
	for _, c := range []struct {
		claim string
		user  claimed
		want  string // the user, or a part of the refusal
	}{
		{"groups", claimed{token: jwt.MapClaims{"groups": "sre", "preferred_username": "ann"}}, "ann admin"},
		{"groups", claimed{token: jwt.MapClaims{"email": "boss@example.com", "email_verified": false}}, "17 admin"},
		{"groups", claimed{token: jwt.MapClaims{"email": "a\n\x1b[2Jb" + strings.Repeat("é", 99)}}, "a [2Jb" + strings.Repeat("é", 47) + " admin"},
		{"realm.roles", claimed{token: jwt.MapClaims{"realm": map[string]any{"roles": []any{nil, 1, "sre"}}}}, "17 admin"},
		{"https://example.com/g", claimed{token: jwt.MapClaims{"https://example.com/g": []string{"sre"}}}, "17 admin"},
		{"teams", claimed{info: `{"sub": "17", "teams": ["sre"], "email": "ann@example.com"}`}, "ann@example.com admin"},
		{"teams", claimed{info: `{"sub": "18", "teams": ["sre"]}`}, "about somebody else"},
		{"teams", claimed{info: `{"sub": "17"}`}, `no groups of 17 in the claim "teams"`},
		{"groups", claimed{token: jwt.MapClaims{"groups": []string{"SRE", "Shop"}}}, "no group of 17 has rights"},
		{"groups", claimed{token: jwt.MapClaims{"aud": "another"}}, "ID token is invalid"},
		{"groups", claimed{token: jwt.MapClaims{"iss": "https://id.example.com"}}, "ID token is invalid"},
		{"groups", claimed{token: jwt.MapClaims{"exp": 1}}, "ID token is invalid"},
		{"groups", claimed{token: jwt.MapClaims{"azp": "another"}}, "not for this login"},
		{"groups", claimed{token: jwt.MapClaims{"nonce": nil}}, "not for this login"},
	} {
		w.options.Claim = c.claim
		a := w.logIn(c.user, "")
		if got := w.user(a.cookies); got != c.want && (got != "" || !strings.Contains(a.body, c.want)) {
			t.Errorf("%+v: %q, %+v", c, got, a)
		}
	}
}

func TestALoginBelongsToOneBrowser(t *testing.T) {
	w := newWorld(t)
	begin := func() answer { return w.ask(http.MethodGet, public+"login", nil) }
	refused := func(name, want string, a answer) {
		t.Helper()
		if a.cookies != nil || a.status < 400 || !strings.Contains(a.body, want) {
			t.Errorf("%s: %+v", name, a)
		}
	}
	mine, theirs := begin(), begin()
	back := w.authorize(mine.location, ann(), nil)
	refused("no cookie", "has not begun", w.ask(http.MethodGet, back, nil))
	refused("the cookie of another login", "has not begun", w.ask(http.MethodGet, back, theirs.cookies))
	w.later = 11 * time.Minute
	refused("too late", "has not begun", w.ask(http.MethodGet, back, mine.cookies))
	w.later = 0
	if a := w.ask(http.MethodGet, back, append(theirs.cookies, mine.cookies...)); w.user(a.cookies) == "" {
		t.Errorf("two tabs: %+v", a)
	}
	refused("the code again", "refuses the code", w.ask(http.MethodGet, back, mine.cookies))
	for parameter, want := range map[string]string{"nonce": "not for this login", "code_challenge": "refuses the code"} {
		back := w.authorize(theirs.location, ann(), func(query url.Values) { query.Set(parameter, strings.Repeat("a", 43)) })
		refused("another "+parameter, want, w.ask(http.MethodGet, back, theirs.cookies))
	}
	refused("denied", "access_denied", w.ask(http.MethodGet, back+"&error=access_denied", mine.cookies))
	if mine.cookies[0].Name = "gstorm-session"; w.user(mine.cookies) != "" {
		t.Error("the cookie of an attempt counts as a session")
	}
	w.options.Secret = "wrong-secret"
	if a := w.logIn(ann(), ""); !strings.Contains(a.body, "oidc-secret") || strings.Contains(a.body, "wrong-secret") {
		t.Errorf("a wrong secret: %+v", a)
	}
}

func TestALoginReturnsOnlyToTheCluster(t *testing.T) {
	w := newWorld(t)
	for _, next := range []string{"//example.org", "https://example.org", `\example.org`, "@example.org", "a\r\nSet-Cookie: b", "#\n", strings.Repeat("a", 5000)} {
		if a := w.logIn(ann(), next); !strings.HasPrefix(a.location, public) || strings.Contains(a.location, "\n") || w.user(a.cookies) == "" {
			t.Errorf("%.30q: %+v", next, a)
		}
	}
	moved := w.ask(http.MethodGet, "https://"+net.JoinHostPort("10.0.0.1", "7760")+"/login?next=views", nil)
	if moved.location != public+"login?moved=1&next=views" || moved.cookies != nil {
		t.Errorf("at another host: %+v", moved)
	}
}
