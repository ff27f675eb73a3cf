package page_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/chromedp/cdproto/security"
	"github.com/chromedp/chromedp"
	"github.com/oauth2-proxy/mockoidc"

	"github.com/gstorm/gstorm/internal/sys/pace"
	"github.com/gstorm/gstorm/internal/testkit/porttest"
	"github.com/gstorm/gstorm/internal/testkit/programtest"
	"github.com/gstorm/gstorm/spec/libraries"
)

// site is two agents with TLS and a login, behind nginx with the recipe of the manual.
type site struct {
	t        *testing.T
	dir, url string
	env      []string
	provider *mockoidc.MockOIDC
}

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) write(name, text string) {
	s.must(os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o600))
}

func (s *site) command(program string, args ...string) *exec.Cmd {
	cmd := exec.Command(program, args...)
	cmd.Dir, cmd.Env = s.dir, append(os.Environ(), s.env...)
	return cmd
}

// gstorm runs a command until it succeeds, and returns its output.
func (s *site) gstorm(args ...string) string {
	s.t.Helper()
	program, err := programtest.Gstorm()
	s.must(err)
	for limit := time.After(patience); ; {
		out, err := s.command(program, args...).CombinedOutput()
		if err == nil {
			return strings.TrimSpace(string(out))
		}
		select {
		case <-time.After(100 * time.Millisecond):
		case <-limit:
			s.t.Fatalf("gstorm %q: %v\n%s", args, err, out)
		}
	}
}

func (s *site) start(program string, args ...string) {
	cmd := s.command(program, args...)
	cmd.Stderr, cmd.WaitDelay = s.t.Output(), time.Second
	s.must(cmd.Start())
	s.t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait()
	})
}

func newSite(t *testing.T) *site {
	nginx, err := exec.LookPath("nginx")
	if err != nil {
		nginx = filepath.Join(libraries.Find(t, "nginx"), "usr", "sbin", "nginx")
	}
	front, one, two, gossip := porttest.Address(t), porttest.Address(t), porttest.Address(t), porttest.Address(t)
	s := &site{t: t, dir: t.TempDir(), url: "https://" + front + "/gstorm"}
	program, err := programtest.Gstorm()
	s.must(err)
	s.provider, err = mockoidc.NewServer(nil)
	s.must(err)
	other, err := net.Listen("tcp", "127.0.0.1:0")
	s.must(err)
	s.must(s.provider.Start(other, nil))
	t.Cleanup(func() { _ = s.provider.Shutdown() })
	s.provider.Server.Addr = strings.Replace(s.provider.Server.Addr, "127.0.0.1", "localhost", 1) // another site, for the cookies

	host, _, _ := net.SplitHostPort(one)
	s.gstorm("keygen", "-o", "key")
	s.gstorm("tls", "ca", "--dir", "tls")
	s.gstorm("tls", "cert", "--dir", "tls", "n", host)
	s.env = []string{"GSTORM_AGENT=" + one, "GSTORM_CA=tls/ca.pem", "GSTORM_TOKEN=" + s.gstorm("token", "new", "--name", "root", "--role", "admin", "--file", "tokens")}
	s.env = append(s.env, pace.Variable+"=0.25")
	s.write("secret", s.provider.ClientSecret+"\n")
	s.write("groups", "shop operate:shop-*\nanalysts queries:shop-*\n")
	agent := []string{
		"agent", "--log-level", "warn", "--ca", "tls/ca.pem", "--cert", "tls/n/cert.pem", "--key", "tls/n/key.pem", "--gossip-key", "key", "--tokens", "tokens", "--public-url", s.url,
		"--oidc-issuer", s.provider.Issuer(), "--oidc-client", s.provider.ClientID, "--oidc-secret", "secret", "--oidc-groups", "groups",
	}
	s.start(program, append(agent, "--dev", "--name", "one", "--bind", one, "--gossip", gossip)...) // it ends its workers
	s.start(program, append(agent, "--data", "two", "--name", "two", "--slots", "0", "--bind", two, "--gossip", porttest.Address(t), "--join", gossip)...)
	text, err := os.ReadFile("testdata/shop.yaml")
	s.must(err)
	s.must(os.Mkdir(filepath.Join(s.dir, "files"), 0o700))
	s.write("files/shop.yaml", string(text))
	s.write("files/bank.yaml", "name: bank\nspouts: [{id: numbers, builtin: generate, options: {rate: 1}}]\n")
	s.gstorm("submit", "--no-wait", "files/bank.yaml")
	s.gstorm("submit", "files/shop.yaml")
	s.gstorm("view", "cards", "shop-cards/per_card")
	for !strings.Contains(s.gstorm("view", "--agent", two), "cards") { // the second agent has the state
	}

	recipe, err := os.ReadFile("../../docs/operate/nginx.conf")
	s.must(err)
	s.write("nginx.conf", "daemon off; master_process off; pid nginx.pid; events {}\nhttp {\naccess_log off;\n"+
		"client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp; uwsgi_temp_path temp; scgi_temp_path temp;\n"+strings.NewReplacer(
		"10.0.0.1:7760", one, "10.0.0.2:7760", two, "listen 443", "listen "+front, "CLUSTER", "gstorm",
		"/etc/nginx/ops.pem", "tls/n/cert.pem", "/etc/nginx/ops-key.pem", "tls/n/key.pem", "/etc/gstorm/ca.pem", "tls/ca.pem",
	).Replace(string(recipe))+"}\n")
	s.start(nginx, "-p", s.dir, "-c", "nginx.conf", "-e", "stderr")
	s.gstorm("list", "--agent", front+"/gstorm") // commands work through it too
	return s
}

// shot saves a screenshot in the directory that the variable PROXY_SHOTS names, if it is set.
func (b *tab) shot(name string) {
	b.t.Helper()
	if dir := os.Getenv("PROXY_SHOTS"); dir != "" {
		ctx, cancel := context.WithTimeout(b.ctx, patience)
		defer cancel()
		png, err := chromedp.Run(ctx, chromedp.CaptureScreenshot())
		if err != nil || os.WriteFile(filepath.Join(dir, name+".png"), png, 0o600) != nil {
			b.t.Errorf("the screenshot %s: %v", name, err)
		}
	}
}

func TestALoginBehindNginx(t *testing.T) {
	if _, err := browser(); err != nil {
		libraries.Missing(t, err)
	}
	s := newSite(t)
	b := openAt(t, s.url)
	call(b, security.SetIgnoreCertificateErrors, security.SetIgnoreCertificateErrorsParams{Ignore: true})
	has := func(text string) { t.Helper(); b.wait(fmt.Sprintf("document.body?.innerText.includes(%q)", text)) }
	logIn := func(name, group string) {
		s.provider.QueueUser(&mockoidc.MockUser{Subject: name, Email: name + "@example.com", EmailVerified: true, Groups: []string{group}})
		b.click("[data-action=login]")
		has(name + "@example.com")
	}

	b.excuse(true) // browsers log the status 401
	b.run(chromedp.Navigate(s.url + "#/topology/shop-cards"))
	has("Log in with single sign-on")
	b.shot("login")
	logIn("ann", "shop")
	b.excuse(false)
	b.wait("document.querySelector('#live').dataset.state === 'live' && document.querySelector('.uplot') !== null && location.hash === '#/topology/shop-cards'")
	b.shot("topology")
	if b.eval("document.cookie") != "" || b.eval("performance.getEntriesByType('resource').some((r) => r.name.includes('/v1/live'))") != "false" {
		t.Error("scripts can read the session, or the WebSocket is not used")
	}
	b.eval(`import('./page/api.js').then(async ({ get, post }) => {
		await post('/v1/topologies/shop-cards/log-levels', { level: 'warn' });
		window.got = [await (await fetch('drpc/echo/http://example.org/a%2Fb')).text(), (await get('/views/cards/https://example.org//a')).card,
			(await get('/views/shop-cards%2Fper_card?limit=1')).next.split('?')[0], (await get('/api/v1/topology/shop-cards')).workers[0].workerLogLink.split('?')[0]].join(' ');
	}), 0`)
	b.wait("window.got !== undefined")
	if got := b.eval("window.got"); got != "http://example.org/a/b https://example.org//a /gstorm/views/shop-cards%2Fper_card /gstorm/v1/topologies/shop-cards/logs" {
		t.Errorf("through nginx: %s", got)
	}
	b.eval("location.hash = '#/events'")
	b.wait("document.querySelector('main').innerText.includes('ann@example.com')")
	b.eval("location.hash = '#/'")
	b.wait("document.querySelector('main[data-view=overview]')?.innerText.includes('shop-cards')")
	b.shot("overview")
	if strings.Contains(b.eval("document.body.innerText"), "bank") {
		t.Error("the overview has another team's topology")
	}
	b.check("under the prefix")

	b.excuse(true)
	b.eval("location.hash = '#/topology/bank'")
	has("needs the verb status")
	b.shot("refused")
	foreign := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { // of the same site, so it gets the cookie
		_, _ = fmt.Fprintf(w, `<!doctype html><script>f = () => { window.read = true; }</script><script src="%s/api/v1/topology/summary?callback=f"></script>loaded`, s.url)
	}))
	defer foreign.Close()
	b.run(chromedp.Navigate(foreign.URL))
	if has("loaded"); b.eval("window.read === true") != "false" {
		t.Error("a page of another origin reads Storm's REST API")
	}
	b.eval(fmt.Sprintf("location.href = %q", s.url+"/drpc/echo/x"))
	has("other origins")

	b.run(chromedp.Navigate(s.url + "/views/cards"))
	has("<b>CARD</b>")
	b.run(chromedp.Navigate(s.url + "/#/topology/shop-cards/queries"))
	b.click("[data-action=logout]")
	logIn("bob", "analysts")
	b.wait("[...document.querySelectorAll('main button')].some((b) => b.innerText.startsWith('Add') && !b.hidden)")
	b.shot("queries")
	s.write("groups", "shop operate:shop-*\n")
	has("Log in with single sign-on")

	b.run(chromedp.Navigate(s.url + "/views/cards"))
	has("Log in, or give a token")
	b.shot("view-asks")
	b.fill("#token", s.gstorm("token", "new", "--name", "wall", "--allow", "views", "--topology", "shop-*", "--file", "tokens"))
	b.click("#ask button")
	has("<b>CARD</b>")
	b.wait(fmt.Sprintf("document.querySelector('table').innerText !== %q", b.eval("document.querySelector('table').innerText")))
	b.shot("view")
	b.click("h1 a")
	b.wait("location.pathname === '/gstorm/views' && document.querySelector('td a')?.pathname === '/gstorm/views/cards'")
}
