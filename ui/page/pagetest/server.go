package pagetest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/gstorm/gstorm/ui/page"
	"github.com/gstorm/gstorm/ui/socket"
)

// Request is a request that changes something.
type Request struct {
	Path, Body string
	Guarded    bool // it had the header that pages of other sites can't send
}

// Server serves one scenario at a time.
type Server struct {
	mux      *http.ServeMux
	scenario string
	began    time.Time
	tick     time.Duration

	mu       sync.Mutex
	token    string
	role     string
	gone     map[string]bool // dropped dead letters, by ID
	replayed map[string]bool // replayed dead letters, by ID
	levels   []level
	queries  []doc
	down     bool
	stopped  bool
	requests []Request
	moved    chan struct{} // closed when down changes
}

// New returns a Server. tick is the time between two events of a stream.
func New(scenario string, tick time.Duration) *Server {
	s := &Server{mux: http.NewServeMux(), scenario: scenario, began: time.Now(), tick: tick, moved: make(chan struct{}), role: "admin", gone: map[string]bool{}, replayed: map[string]bool{}, levels: []level{}}
	s.mux.Handle("/", page.Handler())
	s.mux.Handle("GET /v1/socket", socket.Handler(s))
	s.mux.HandleFunc("GET /v1/live", s.live)
	s.mux.HandleFunc("GET /v1/overview", func(w http.ResponseWriter, _ *http.Request) { _ = json.NewEncoder(w).Encode(s.overview(time.Now())) })
	s.mux.HandleFunc("GET /v1/session", func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(doc{"name": "", "login": false})
	})
	s.mux.HandleFunc("GET /v1/events", s.getEvents)
	s.mux.HandleFunc("GET /v1/topologies", s.getTopologies)
	s.mux.HandleFunc("GET /v1/topologies/{name}/history", s.getHistory)
	s.mux.HandleFunc("GET /v1/topologies/{name}/logs", s.getLogs)
	s.mux.HandleFunc("GET /v1/topologies/{name}/tap", s.getTap)
	s.mux.HandleFunc("GET /v1/topologies/{name}/boards/{board}", s.getBoard)
	s.mux.HandleFunc("GET /v1/topologies/{name}/components/{component}/profile", s.getProfile)
	s.mux.HandleFunc("GET /v1/topologies/{name}/traces", s.getTraces)
	s.mux.HandleFunc("GET /v1/topologies/{name}/traces/{root}", s.getTrace)
	s.mux.HandleFunc("GET /v1/topologies/{name}/traces/{root}/otlp", s.getTrace)
	s.mux.HandleFunc("GET /v1/topologies/{name}/failures", s.getFailures)
	s.mux.HandleFunc("GET /v1/topologies/{name}/dead-letters", s.getLetters)
	s.mux.HandleFunc("GET /v1/topologies/{name}/log-levels", s.getLevels)
	s.mux.HandleFunc("GET /v1/topologies/{name}/queries", s.getQueries)
	s.mux.HandleFunc("POST /v1/topologies/{name}/", s.postChange)
	return s
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	token, down := s.token, s.down
	s.mu.Unlock()
	switch api := strings.HasPrefix(r.URL.Path, "/v1/"); {
	case api && down:
		panic(http.ErrAbortHandler)
	case api && token != "" && r.URL.Path != "/v1/socket" && r.URL.Path != "/v1/session" && r.Header.Get("Authorization") != "Bearer "+token:
		fail(w, http.StatusUnauthorized, "unauthorized", "a token is needed")
	default:
		s.mux.ServeHTTP(w, r)
	}
}

// SetToken sets the token that clients must have.
func (s *Server) SetToken(token string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.token = token
}

// SetRole sets the role of the clients: read, operate or admin (the default).
func (s *Server) SetRole(role string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.role = role
}

func (s *Server) getRole() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.role
}

// SetDown makes the server break off all requests, as if its process were gone, or accept them again.
func (s *Server) SetDown(down bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.down = down
	close(s.moved)
	s.moved = make(chan struct{})
}

// Requests returns the requests that have changed something, in order.
func (s *Server) Requests() []Request {
	s.mu.Lock()
	defer s.mu.Unlock()
	return append([]Request(nil), s.requests...)
}

func (s *Server) inactive() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.stopped
}

func fail(w http.ResponseWriter, status int, kind, message string) {
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(doc{"kind": kind, "error": message})
}

// document returns what a request for the live stream wants to see, and the name of the document.
func (s *Server) document(r *http.Request) (name string, make func(time.Time) doc) {
	q := r.URL.Query()
	_, all := topologies(s.scenario)
	list, known := all[q.Get("topology")]
	switch {
	case q.Get("overview") != "":
		return "overview", s.overview
	case !known:
		return "", nil
	case q.Has("board"):
		if s.board(q.Get("topology"), q.Get("board"), time.Now()) == nil {
			return "", nil
		}
		return "board", func(now time.Time) doc { return s.board(q.Get("topology"), q.Get("board"), now) }
	case !q.Has("component"):
		return "topology", func(now time.Time) doc { return s.topology(q.Get("topology"), list, now) }
	}
	for _, p := range list {
		if p.id == q.Get("component") {
			return "component", func(now time.Time) doc { return s.componentView(p, list, now) }
		}
	}
	return "", nil
}

func (s *Server) live(w http.ResponseWriter, r *http.Request) {
	name, document := s.document(r)
	if document == nil {
		fail(w, http.StatusNotFound, "not_found", "there is no such topology or component, but word_count")
		return
	}
	w.Header().Set("Content-Type", "text/event-stream")
	every := time.NewTicker(s.tick)
	defer every.Stop()
	s.mu.Lock()
	moved := s.moved
	s.mu.Unlock()
	for {
		text, err := json.Marshal(document(time.Now()))
		if err != nil {
			panic(err)
		}
		if _, err := fmt.Fprintf(w, "event: %s\ndata: %s\n\n", name, text); err != nil {
			return
		}
		if http.NewResponseController(w).Flush() != nil {
			return
		}
		select {
		case <-every.C:
		case <-moved:
			panic(http.ErrAbortHandler)
		case <-r.Context().Done():
			return
		}
	}
}

func (s *Server) getHistory(w http.ResponseWriter, r *http.Request) {
	_, all := topologies(s.scenario)
	list := all[r.PathValue("name")]
	since, err := strconv.ParseFloat(r.URL.Query().Get("since"), 64)
	if err != nil || len(list) == 0 {
		fail(w, http.StatusBadRequest, "invalid", "since is needed")
		return
	}
	p := list[0]
	for _, one := range list {
		if one.id == r.URL.Query().Get("component") {
			p = one
		}
	}
	if !r.URL.Query().Has("component") {
		for _, one := range list {
			p.errors += one.errors
		}
	}
	_ = json.NewEncoder(w).Encode(s.history(p, since, 240, time.Now()))
}

func (s *Server) getLogs(w http.ResponseWriter, r *http.Request) {
	var q struct {
		Components []string `json:"components"`
		Level      string   `json:"level"`
		Contains   string   `json:"contains"`
		IgnoreCase bool     `json:"ignore_case"`
		Match      string   `json:"match"`
		Since      string   `json:"since"`
		Follow     bool     `json:"follow"`
	}
	if err := json.Unmarshal([]byte(r.URL.Query().Get("q")), &q); err != nil {
		fail(w, http.StatusBadRequest, "invalid", err.Error())
		return
	}
	if q.Contains != "" && !q.IgnoreCase {
		fail(w, http.StatusBadRequest, "invalid", "the page asks without regard to case")
		return
	}
	match, err := regexp.Compile(cmp.Or(q.Match, "(?i)"+regexp.QuoteMeta(q.Contains)))
	if err != nil {
		fail(w, http.StatusBadRequest, "invalid", err.Error())
		return
	}
	lines := []doc{
		{"level": "INFO", "msg": "the component is ready", "task": 10, "pid": 4711},
		{"level": "DEBUG", "msg": "12 connections in the pool", "task": 10},
		{"level": "INFO", "msg": "read 10000 records", "task": 11, "attributes": []doc{{"key": "offset", "value": "88120"}, {"key": "file", "value": "orders-07.jsonl"}}},
		{"level": "WARN", "msg": "the answer of the rates service took 812 ms", "task": 11},
	}
	if s.scenario == Failing {
		lines = append(lines, doc{"level": "ERROR", "msg": "undefined method 'score' for nil (NoMethodError)\n    fraud.rb:31:in 'Fraud#rate'\n    fraud.rb:18:in 'Fraud#process'", "task": 12, "pid": 4712})
	}
	if s.scenario == Hostile {
		lines = append(lines, doc{"level": "<b>", "msg": HostileTopology + HostileLong, "node": HostileComponent, "attributes": []doc{{"key": HostileTopology, "value": HostileLong}}})
	}
	encoder := json.NewEncoder(w)
	slices.Reverse(lines) // lines of several machines are not in order of time either
	for i, line := range lines {
		level := strings.ToLower(line["level"].(string))
		if (q.Level != "" && level != q.Level) || !match.MatchString(line["msg"].(string)) {
			continue
		}
		line["time"] = s.began.Add(time.Duration((len(lines)-i)*211) * time.Millisecond)
		line["component"] = "split"
		if len(q.Components) > 0 {
			line["component"] = q.Components[0]
		}
		_ = encoder.Encode(line)
	}
	if http.NewResponseController(w).Flush() == nil && q.Follow {
		<-r.Context().Done()
	}
}

// getTap sends some tuples of the requested component, and their counts. They are hostile in all scenarios except
// Failing.
func (s *Server) getTap(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	if strings.Contains(q.Get("where"), "wrod") {
		fail(w, http.StatusBadRequest, "invalid", "where: unknown name wrod, did you mean word?")
		return
	}
	var tuples [][]doc
	for _, text := range []string{`"storm"`, `"<img src=x onerror=document.title='owned'>"`, `12345678901234567890`} {
		tuples = append(tuples, []doc{{"field": "word", "json": text}, {"field": HostileComponent, "json": `"` + strings.Repeat("y", 300), "bytes": 80_000}})
	}
	if s.scenario == Failing {
		tuples = nil
		for i := range 12 {
			tuples = append(tuples, []doc{{"field": "customer", "json": fmt.Sprint(4711 + i*37%90)}, {"field": "order", "json": fmt.Sprintf(`{"shop":"north","items":[{"sku":"a-%d","n":%d}]}`, 17+i*5%9, 1+i%3)},
				{"field": "score", "json": fmt.Sprintf("0.%02d", 7+i*31%80)}})
		}
	}
	encoder := json.NewEncoder(w)
	for i, values := range tuples {
		stream := q.Get("stream")
		if stream == "" {
			stream = "default"
		}
		_ = encoder.Encode(doc{"node": "ada", "worker": 1, "tuple": doc{
			"time": s.began.Add(time.Duration(i*211) * time.Millisecond), "component": q.Get("component"), "task": 10 + i%3, "stream": stream, "root": "1/17", "targets": []int{12, 13}, "values": values,
		}})
	}
	_ = encoder.Encode(doc{"node": "ada", "worker": 1, "counts": doc{"emitted": 1234, "looked": 3, "matched": 3, "failed": 0, "shown": 3, "dropped": 7}})
	if http.NewResponseController(w).Flush() == nil {
		<-r.Context().Done()
	}
}

// getProfile returns where the time of a component goes.
func (s *Server) getProfile(w http.ResponseWriter, r *http.Request) {
	outer := "Fraud#process (fraud.rb:18)"
	if s.scenario == Hostile {
		outer = HostileTopology + HostileLong
	}
	_ = json.NewEncoder(w).Encode(doc{"component": r.PathValue("component"), "samples": 400, "stacks": []doc{
		{"frames": []string{outer, "Fraud#rate (fraud.rb:31)", "Regexp#match (fraud.rb:40)"}, "samples": 240},
		{"frames": []string{outer, "Fraud#rate (fraud.rb:32)"}, "samples": 60}, {"frames": []string{outer}, "samples": 100},
	}, "problems": []string{"the library of task 12 can't take samples"}})
}

func (s *Server) postChange(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return
	}
	verb := path.Base(r.URL.Path)
	s.mu.Lock()
	s.requests = append(s.requests, Request{Path: r.URL.Path, Body: string(body), Guarded: r.Header.Get("Gstorm-Request") == "1"})
	switch verb {
	case "deactivate":
		s.stopped = true
	case "activate":
		s.stopped = false
	}
	s.mu.Unlock()
	switch {
	case verb == "rebalance" && strings.Contains(string(body), "4000"):
		fail(w, http.StatusConflict, "conflict", "there are 12 slots, and 4000 workers need 4000")
	case verb == "log-levels":
		s.changeLevel(w, body)
	case verb == "queries":
		s.changeQueries(w, body)
	case verb == "explain":
		_ = json.NewEncoder(w).Encode(doc{"reads": []doc{{"stream": "orders", "found": "found by user"}}, "steps": []doc{{"builtin": "window"}}})
	case verb == "replay":
		s.changeLetters(w, body, s.replayed)
	case verb == "drop":
		s.changeLetters(w, body, s.gone)
	case verb == "restart" && s.scenario == Hostile:
		fail(w, http.StatusConflict, "conflict", HostileTopology)
	default:
		_, _ = io.WriteString(w, "{}")
	}
}
