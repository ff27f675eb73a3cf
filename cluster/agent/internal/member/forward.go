package member

import (
	"cmp"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strconv"

	"github.com/gstorm/gstorm/cluster/agent/internal/web"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/internal/service/rights"
	"github.com/gstorm/gstorm/monitor"
	"github.com/gstorm/gstorm/ui"
)

// maxForwarded limits that count. Agents that agree on the leader forward a request fewer times, even if the first of them does
// not know the leader.
const maxForwarded = 3

// Forward has another agent answer a request.
func (me *Member) Forward(w http.ResponseWriter, r *http.Request, address string) {
	passed, _ := strconv.Atoi(r.Header.Get(web.ForwardedHeader))
	if address == "" || passed >= maxForwarded {
		me.WriteError(w, r, web.ErrNoLeader)
		return
	}
	c := me.Leader
	proxy := &httputil.ReverseProxy{
		Rewrite: func(p *httputil.ProxyRequest) {
			p.SetURL(&url.URL{Scheme: c.Scheme, Host: address})
			p.Out.Header.Set(web.ForwardedHeader, strconv.Itoa(passed+1))
			ui.PassOn(p.In, p.Out)
			for _, name := range []string{"X-Forwarded-Host", "X-Forwarded-Proto"} { // of a proxy, for the links in the answer
				p.Out.Header[name] = p.In.Header[name]
			}
			// The proxy removes a header that the client names in Connection (such as Connection: Gstorm-Role). The role must not
			// get lost in that way, because it limits what the client may see.
			if role := p.In.Header.Get(web.RoleHeader); role != "" {
				p.Out.Header.Set(web.RoleHeader, role)
			}
			p.Out.Header.Del(web.RightsHeader)
			if u := rights.Of(p.In.Context()); u.Limited() {
				p.Out.Header.Set(web.RightsHeader, cmp.Or(u.String(), "none")) // which no agent accepts
				api.SetProtocolOfLimits(p.Out.Header)
			}
			if by := web.By(p.In.Context(), ""); by != "" {
				p.Out.Header.Set(api.CallerHeader, by)
			}
			if c.Authorize != nil {
				c.Authorize(p.Out)
			}
		},
		Transport: c.HTTP.Transport, FlushInterval: -1, ErrorLog: slog.NewLogLogger(me.Log.Handler(), slog.LevelDebug),
		ErrorHandler: func(w http.ResponseWriter, r *http.Request, err error) {
			me.Log.Debug("a request could not be forwarded", slog.String("to", address), "error", err)
			me.WriteError(w, r, web.ErrNoLeader)
		},
	}
	proxy.ServeHTTP(w, r)
}

// WriteError answers with an error. It only logs a *web.UnsentError.
func (me *Member) WriteError(w http.ResponseWriter, r *http.Request, err error) {
	if !errors.As(err, new(*web.UnsentError)) {
		e := web.ToAPIError(monitor.Discreet(r.Context(), err))
		if e.Kind == api.Failed || e.Kind == api.Full {
			me.Log.Error("a request failed", slog.String("path", r.URL.Path), "error", err)
		}
		err = web.Write(w, ui.Status(e.Kind), e)
	}
	if err != nil {
		me.Log.Debug("an answer could not be written", "error", err)
	}
}
