//go:build !race

package agent_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gorilla/websocket"

	"github.com/gstorm/gstorm/cluster/agent"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/monitor/operations"
)

// user is a column of the matrix: the classes of testdata/rights.txt that it has everywhere, and on shop-*.
type user struct {
	name, flags        string // without flags there is no token
	everywhere, onShop string
}

const allVerbs = "status views call queries manage deploy"

var users = []user{
	{name: "nobody"},
	{name: "stranger"},
	{name: "admin", everywhere: allVerbs + " role-read role-operate role-admin"},
	{"operate", "--role operate", allVerbs + " role-read role-operate", ""},
	{"read", "--role read", "status views role-read", ""},
	{"status", "--allow status --topology shop-*", "", "status"},
	{"views", "--allow views --topology shop-*", "", "views"},
	{"state", "--allow state --topology shop-*", "", "views"},
	{"call", "--allow call --topology shop-*", "", "call"},
	{"queries", "--allow queries --topology shop-*", "", "status queries"},
	{"manage", "--allow manage --topology shop-*", "", "status manage"},
	{"deploy", "--allow deploy --topology shop-*", "", "status manage deploy"},
	{"shop-read", "--role read --topology shop-a", "", "status views"},
	{"shop-operate", "--role operate --topology shop-*", "", allVerbs},
	{"caller", "--allow call", "call", ""},
	{name: "ann", everywhere: "status views role-read"}, // these have sessions
	{name: "bob", onShop: allVerbs},
	{name: "eve", everywhere: "status views role-read", onShop: allVerbs},
}

// may reports whether a route of a class is allowed for a topology.
func (u *user) may(class, topology string) bool {
	verb, list := strings.CutSuffix(class, "-list")
	return class == "anybody" || slices.Contains(strings.Fields(u.everywhere), verb) || slices.Contains(strings.Fields(u.onShop), verb) && (list || topology == own)
}

func TestRights(t *testing.T) {
	cases.Slow(t, "a minute")
	c := newTeam(t)
	for _, u := range users {
		if u.flags != "" {
			c.token(u.name, strings.Fields(u.flags)...)
		}
	}
	c.headers["stranger"] = http.Header{"Authorization": {"Bearer gstorm_" + strings.Repeat("A", 43)}, "Cookie": {"gstorm-session=AAAA"}}
	c.logIn("ann", "readers", "others")
	c.logIn("bob", "shop team")
	c.logIn("eve", "readers", "shop team")
	m := &matrix{team: c, classes: c.classes(), savepoints: map[string]string{}, files: map[string]string{}, ids: map[string]string{}}
	for _, name := range []string{own, lookalike, foreign} {
		m.prepare(name)
		m.ids[name], m.files[name] = c.id(name), c.ask("admin", 0, "GET /v1/savepoints/"+m.savepoints[name]+"/file", "").body
	}
	for _, part := range []struct {
		name string
		test func()
	}{
		{"matrix", m.check}, {"answers", m.checkAnswers}, {"state", c.checkState}, {"headers", c.checkHeaders}, {"paths", c.checkPaths},
		{"a team's work", m.checkWork}, {"streams", c.checkStreams},
	} {
		t.Run(part.name, func(t *testing.T) {
			c.T = t
			part.test()
		})
		c.T = t
	}
}

// classes returns the class of each route by pattern.
func (c *team) classes() map[string]string {
	all := map[string]string{}
	for line := range strings.Lines(c.read("testdata/rights.txt")) {
		if words := strings.Fields(line); len(words) > 0 && words[0][0] != '#' {
			all[words[1]+" "+words[2]] = words[0]
		}
	}
	for _, o := range operations.Table() {
		if c.roles[o.Pattern()] != o.Role {
			c.Errorf("the agent does not serve the operation %s with its role", o.Route)
		}
	}
	for pattern, role := range c.roles {
		if role == agent.Internal && strings.Contains(pattern, " /v1/internal/") {
			all[pattern] = "members"
		} else if all[pattern] == "" {
			c.Errorf("the route %s is not classified: add it to testdata/rights.txt, and to the server's needs if limited rights may allow it", pattern)
		}
	}
	for pattern := range all {
		if _, served := c.roles[pattern]; !served {
			c.Errorf("testdata/rights.txt has %s, which is no route", pattern)
		}
	}
	return all
}

// matrix makes requests from patterns.
type matrix struct {
	*team
	classes                map[string]string
	ids, savepoints, files map[string]string // by topology; files are those of savepoints
}

// prepare makes what the requests of the matrix can delete.
func (m *matrix) prepare(topology string) {
	m.ask("admin", 0, "PUT /v1/views/"+topology+"_cards", `{"topology": "`+topology+`", "component": "per_card"}`)
	if m.savepoints[topology] != "" && m.ask("admin", 0, "GET /v1/savepoints/"+m.savepoints[topology], "").status == http.StatusOK {
		return
	}
	var p struct{ ID string }
	a := m.ask("admin", 0, "POST /v1/savepoints", `{"topology": "`+topology+`"}`)
	if json.Unmarshal([]byte(a.body), &p) != nil || p.ID == "" {
		m.Fatalf("no savepoint: %v", a)
	}
	m.savepoints[topology] = p.ID
}

var wildcard = regexp.MustCompile(`\{[^}]+\}`)

// request returns a request for a pattern about a topology, which as is the name or id of. It has a wrong body, so most handlers change nothing.
func (m *matrix) request(pattern, topology, as string) (request, body string) {
	values := map[string]string{
		"{name}": as, "{id}": as, "{$}": "", "{file...}": "main.js", "{function}": topology + "_echo", "{component}": "pay", "{owner}": "admin", "{key...}": "CARD-0001",
	}
	switch {
	case strings.Contains(pattern, "/views/"):
		values["{name}"] = topology + "_cards"
	case strings.Contains(pattern, "/savepoints/"):
		values["{id}"] = m.savepoints[topology]
	}
	request = wildcard.ReplaceAllStringFunc(pattern, func(name string) string {
		if value, known := values[name]; known {
			return value
		}
		return "1"
	}) + "?"
	switch pattern {
	case "GET /v1/live":
		return request + "topology=" + as, ""
	case "GET /api/v1/supervisor":
		return request + "host=one", ""
	case "GET /v1/topologies":
		return request + "all=1", ""
	case "GET /debug/pprof/profile", "GET /debug/pprof/trace":
		return request + "seconds=1", ""
	case "POST /v1/topologies", "POST /v1/trials":
		return request, `{"name": "` + topology + `"}`
	case "POST /v1/savepoints":
		return request, `{"topology": "` + topology + `", "keep": -1}`
	case "PUT /v1/savepoints":
		return request, m.files[topology]
	case "PUT /v1/views/{name}":
		return request, `{"topology": "` + topology + `", "component": "none"}`
	}
	if strings.HasPrefix(pattern, "GET") {
		return request, ""
	}
	return request, "{"
}

// check asks for every route as every user, for each topology by name and id, at the leader, at an agent that forwards, and by its WebSocket.
func (m *matrix) check() {
	cells := 0
	for _, u := range users {
		socket := m.socket(u.name)
		for _, pattern := range slices.Sorted(maps.Keys(m.classes)) {
			asked := map[string]bool{}
			for _, about := range [][2]string{{own, own}, {own, m.ids[own]}, {lookalike, m.ids[lookalike]}, {foreign, foreign}} {
				first, body := m.request(pattern, about[0], about[1])
				if asked[first+body] {
					continue
				}
				asked[first+body] = true
				for way := range 3 {
					request, body := m.request(pattern, about[0], about[1])
					request += "&unknown=1" // the handlers that take time refuse it
					var a answer
					switch path, get := strings.CutPrefix(request, "GET "); {
					case way > 0 && u.name == "admin" && strings.Contains(pattern, "/debug/pprof/"): // each takes a second
						continue
					case way < 2:
						a = m.ask(u.name, way, request, body, "Gstorm-Protocol", "1-99")
					case get && m.classes[pattern] != "members": // the socket can't send the protocol, which these check first
						a = socket.ask(path)
					default:
						continue
					}
					if cells++; a.refused() == u.may(m.classes[pattern], about[0]) {
						m.Errorf("%s (%s) as %s by way %d: %v", request, m.classes[pattern], u.name, way, a)
					}
					if strings.HasPrefix(pattern, "DELETE") && a.status == http.StatusNoContent {
						m.prepare(about[0])
					}
				}
			}
		}
	}
	m.Logf("%d routes, %d users, %d requests", len(m.classes), len(users), cells)
}

// checkAnswers reads everything that users may read. No answer names another team's topology, also not in an error, and none has values of
// tuples or secrets that the user may not see.
func (m *matrix) checkAnswers() {
	requests := []string{"GET /v1/live?overview=1", "GET /v1/events?q=" + url.QueryEscape(`{"topology": "shop-none"}`), "GET /v1/savepoints?bucket=true", "GET /v1/session"}
	for pattern, class := range m.classes {
		if strings.HasPrefix(pattern, "GET") && !strings.HasPrefix(class, "role-") && !slices.Contains([]string{"members", "anybody", "manage"}, class) {
			for _, name := range []string{own, own + "-old", "shop-zebr", "shop-none"} {
				request, _ := m.request(pattern, name, name)
				requests = append(requests, request)
			}
		}
	}
	slices.Sort(requests)
	for _, u := range users {
		if !slices.Contains([]string{"read", "status", "shop-operate"}, u.name) {
			continue
		}
		all := ""
		for _, request := range slices.Compact(slices.Clone(requests)) {
			to := 1
			if request == "GET /metrics?" { // of the node with the workers
				to = 0
			}
			a := m.ask(u.name, to, request, "")
			all += a.body
			if at := strings.Index(strings.ToLower(a.body), foreign); at >= 0 && u.everywhere == "" {
				m.Errorf("%s as %s has %s", request, u.name, a.body[max(0, at-80):min(len(a.body), at+80)])
			}
			if at := strings.Index(strings.ReplaceAll(a.body, `["CARD-0001"]`, ""), "CARD-"); at >= 0 && !u.may("manage", own) && !strings.Contains(request, "/views/") {
				m.Errorf("%s as %s has the value of a tuple: %v", request, u.name, a)
			}
			if a.status == http.StatusOK && slices.Contains([]string{"GET /metrics?", "GET /v1/live?overview=1", "GET /v1/overview?", "GET /v1/events?", "GET /v1/topologies?all=1",
				"GET /v1/savepoints?", "GET /views?", "GET /api/v1/topology/summary?", "GET /api/v1/supervisor?host=one"}, request) && !strings.Contains(a.body, own) {
				m.Errorf("%s as %s lacks %s: %v", request, u.name, own, a)
			}
		}
		if u.everywhere != "" && !strings.Contains(all, foreign) {
			m.Errorf("%s does not see %s", u.name, foreign)
		}
	}
	for user, sees := range map[string]bool{"queries": true, "bob": true, "operate": true, "manage": false, "ann": false} {
		if a := m.ask(user, 1, "GET /v1/topologies/"+own+"/queries", ""); strings.Contains(a.body, "CARD-") != sees {
			m.Errorf("%s sees of the queries: %v", user, a)
		}
	}
	for topology, role := range map[string]string{own: "operate", foreign: "read"} {
		if a := m.ask("eve", 1, "GET /v1/topologies/"+topology+"/view", ""); !strings.Contains(a.body, `"role":"`+role+`"`) {
			m.Errorf("eve's role on %s is not %s: %v", topology, role, a)
		}
	}
}

// checkState reads components without a view. The second agent has read-state: false.
func (c *team) checkState() {
	for user, allowed := range map[string][2]bool{
		"read": {true, false}, "ann": {true, false}, "shop-read": {true, false}, "views": {}, "status": {}, "state": {true, true}, "operate": {true, true}, "bob": {true, true},
	} {
		for to, want := range allowed {
			for _, accept := range []string{"application/json", "text/event-stream"} {
				a := c.ask(user, to, "GET /views/"+own+"%2Fper_note", "", "Accept", accept)
				if a.refused() == want || want && !strings.Contains(a.body, "the key is *****") || strings.Contains(a.body, "hunter2") {
					c.Errorf("%s at agent %d: %v", user, to, a)
				}
			}
		}
	}
	if a := c.ask("state", 1, "GET /views/"+foreign+"%2Fper_note", ""); !a.refused() {
		c.Errorf("another topology's state: %v", a)
	}
	for _, path := range []string{"/views", "/views/" + own + "_cards", "/views/none/a"} {
		if a := c.ask("nobody", 1, "GET "+path, "", "Accept", "text/html"); a.status != http.StatusOK || !strings.HasPrefix(a.body, "<!doctype html>") || strings.Contains(a.body, own) {
			c.Errorf("the page at %s: %v", path, a)
		}
	}
	if a := c.ask("nobody", 1, "GET /v1/overview", "", "Accept", "text/html"); !a.refused() {
		c.Errorf("only the page of views is open: %v", a)
	}
}

// checkHeaders sends the headers by which agents tell each other of a user.
func (c *team) checkHeaders() {
	for _, headers := range [][]string{
		{"Gstorm-Rights", "admin"}, {"Gstorm-Rights", "operate:*", "Gstorm-Role", "admin"}, {"Connection", "Gstorm-Rights, Gstorm-Role, Gstorm-Protocol"}, {"Gstorm-Passed-On", "1"},
	} {
		for to := range c.agents {
			for _, user := range []string{"status", "nobody"} {
				if a := c.ask(user, to, "GET /v1/topologies/"+foreign, "", headers...); !a.refused() {
					c.Errorf("%s with %q: %v", user, headers, a)
				}
			}
			for _, user := range []string{"status", "read"} {
				if a := c.ask(user, to, "GET /v1/topologies/"+own+"/view", "", headers...); !strings.Contains(a.body, `"role":"read"`) {
					c.Errorf("%s with %q: %v", user, headers, a)
				}
			}
		}
	}
}

// checkPaths calls a function through both agents and a worker.
func (c *team) checkPaths() {
	for path, want := range map[string]string{"http://example.org/a": "", "a/../b/./": "", "/a": "", "..": "", "a%2F%2Fb//%25": "a//b//%"} {
		if want == "" {
			want = path
		}
		if a := c.ask("call", 1, "GET /ops/drpc/"+own+"_echo/"+path, "", "X-Forwarded-Prefix", "/ops"); a.body != want {
			c.Errorf("asked with %s: %v", path, a)
		}
	}
	if a := c.ask("bob", 1, "GET /drpc/"+own+"_echo/x", "", "Sec-Fetch-Site", "cross-site", "Sec-Fetch-Mode", "navigate", "Sec-Fetch-Dest", "document"); !a.refused() {
		c.Errorf("a link of another site calls a function with the session: %v", a)
	}
}

// checkWork uses the commands with limited tokens.
func (m *matrix) checkWork() {
	file := m.file("shop-b")
	for _, args := range [][]string{
		{"submit", "--dry-run", file}, {"submit", "--no-wait", "--from-savepoint", m.savepoints[own], file}, {"list"}, {"status", "shop-b"}, {"history", "shop-b"},
		{"view", "b", "shop-b/per_card"}, {"kill", "shop-b", "--wait", "0"},
	} {
		if out := m.run("deploy", args...); strings.Contains(out, foreign) {
			m.Errorf("%q prints %s", args, out)
		}
	}
	for _, args := range [][]string{
		{"submit", "--no-wait", m.file("bank")}, {"view", foreign + "_cards", own + "/per_card"}, {"view", "c", foreign + "/per_card"}, {"kill", foreign},
		{"submit", "--no-wait", "--from-savepoint", m.savepoints[foreign], m.file("shop-c")},
	} {
		if out, err := m.try("deploy", args...); err == nil || !strings.Contains(out, "deploy has the rights deploy:shop-*") {
			m.Errorf("%q: %v: %s", args, err, out)
		}
	}
	if a := m.ask("deploy", 1, "POST /v1/savepoints", `{"topology": "`+foreign+`"}`); !a.refused() {
		m.Errorf("a savepoint of another topology: %v", a)
	}
	m.ask("bob", 1, "POST /v1/topologies/"+own+"/log-levels", `{"level": "warn"}`, "Gstorm-Caller", "mallory")
	if out := m.run("status", "events"); !strings.Contains(out, "bob@example.com") || strings.Contains(out, "mallory") {
		m.Errorf("the events do not name the person:\n%s", out)
	}
}

// checkStreams opens every kind of stream, and takes the rights away.
func (c *team) checkStreams() {
	c.token("leaver", "--role", "operate")
	c.token("limited-leaver", "--role", "operate", "--topology", own)
	follow := url.QueryEscape(`{"follow": true, "last": 5}`)
	paths := []string{
		"/v1/live?overview=1", "/v1/live?topology=" + own, "/v1/events?q=" + follow, "/views/" + own + "_cards", "/v1/topologies/" + own + "/tap?component=pay",
		"/v1/topologies/" + own + "/logs?q=" + follow, "/v1/topologies/" + own + "/queries?follow=true",
	}
	open := map[string]io.ReadCloser{}
	var sockets []*socket
	for _, user := range []string{"leaver", "limited-leaver", "bob"} {
		for _, path := range paths {
			for to := range c.agents {
				response := c.open(user, to, "GET "+path, "", "Accept", "text/event-stream")
				if response.StatusCode != http.StatusOK {
					c.Fatalf("%s as %s: %s", path, user, response.Status)
				}
				open[fmt.Sprint(path, " as ", user, " at agent ", to)] = response.Body
			}
		}
		s := c.socket(user)
		if a := s.begin(paths[4]); a.status != http.StatusOK {
			c.Fatalf("a tap by the socket: %v", a)
		}
		sockets = append(sockets, s)
	}
	stays := c.open("shop-operate", 1, "GET "+paths[0], "")
	defer func() { _ = stays.Body.Close() }()

	c.write("tokens", regexp.MustCompile(`(?m)^.*leaver .*\n`).ReplaceAllString(c.read(c.path("tokens")), ""))
	c.write("groups", "shop team call:shop-*\n")
	for name, body := range open {
		if _, err := io.Copy(io.Discard, body); err == nil || errors.Is(err, context.DeadlineExceeded) {
			c.Errorf("%s ends with %v: expected a broken connection", name, err)
		}
		_ = body.Close()
	}
	for _, s := range sockets {
		var err error
		for err == nil {
			_, _, err = s.conn.ReadMessage()
		}
		if !websocket.IsUnexpectedCloseError(err) {
			c.Errorf("the socket ends with %v", err)
		}
	}
	for since := time.Now(); !isNewer(firstEvent(stays.Body), since); {
		if _, err := stays.Body.Read(nil); err != nil {
			c.Fatalf("the stream of another token has ended: %v", err)
		}
	}
	for user, want := range map[string]int{"leaver": http.StatusUnauthorized, "bob": http.StatusForbidden, "ann": http.StatusUnauthorized} {
		if a := c.ask(user, 1, "GET /v1/overview", ""); a.status != want {
			c.Errorf("%s: %v", user, a)
		}
	}
}

// isNewer reports whether a text has an overview from after a time.
func isNewer(text string, since time.Time) bool {
	return slices.ContainsFunc(regexp.MustCompile(`"now":"([^"]+)"`).FindAllStringSubmatch(text, -1), func(found []string) bool {
		at, err := time.Parse(time.RFC3339Nano, found[1])
		return err == nil && at.After(since)
	})
}

// socket is a WebSocket to the agent that forwards.
type socket struct {
	*team
	user string
	conn *websocket.Conn
	last int
}

func (c *team) socket(user string) *socket {
	s := &socket{team: c, user: user}
	s.connect()
	c.Cleanup(func() { _ = s.conn.Close() })
	return s
}

func (s *socket) connect() {
	conn, response, err := websocket.DefaultDialer.Dial("ws://"+s.agents[1]+"/v1/socket", http.Header{"Cookie": s.headers[s.user]["Cookie"]})
	s.must(errors.Join(err, conn.SetReadDeadline(time.Now().Add(5*time.Minute))))
	s.must(response.Body.Close())
	s.conn = conn
}

// begin returns the status of a request, which stays open.
func (s *socket) begin(path string) answer {
	s.last++
	s.must(s.conn.WriteJSON(map[string]any{"id": s.last, "get": path, "token": strings.TrimPrefix(s.headers[s.user].Get("Authorization"), "Bearer ")}))
	return answer{status: s.next(func(n notice) bool { return n.Status != 0 }).Status}
}

// ask returns the status of a request that ends.
func (s *socket) ask(path string) answer {
	a := s.begin(path)
	s.next(func(n notice) bool { return n.End })
	return a
}

type notice struct {
	ID, Status int
	End        bool
}

func (s *socket) next(wanted func(notice) bool) notice {
	for {
		var n notice
		kind, text, err := s.conn.ReadMessage()
		s.must(err)
		if kind == websocket.TextMessage && json.Unmarshal(text, &n) == nil && n.ID == s.last && wanted(n) {
			return n
		}
	}
}
