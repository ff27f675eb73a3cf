package storm

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/sys/httppath"
	"github.com/gstorm/gstorm/monitor"
	"github.com/gstorm/gstorm/ui"
)

// object is a JSON object.
type object = map[string]any

// path is where Storm has its REST.
const path = "/api/v1"

// server answers the requests.
type server struct {
	ui      *ui.Server
	monitor *monitor.Monitor
}

// request is a request of Storm's REST.
type request struct {
	*http.Request
	cluster *monitor.Cluster
	now     time.Time
}

var callbacks = regexp.MustCompile(`^[A-Za-z_$][A-Za-z0-9_$.]{0,99}$`)

// handler returns an http.Handler that answers as Storm does: as JSONP if the request has a callback, and with errors in Storm's form. names are
// those of the parameters in the query.
func (s *server) handler(do func(q *request) (any, error), names []string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ui.Harden(w.Header())
		callback, err := callbackOf(r)
		if err == nil {
			err = ui.CheckParameters(r, append(slices.Clone(names), "callback", "doAsUser", "_")...)
		}
		var v any
		if err == nil {
			v, err = do(&request{r, s.monitor.LookAs(r.Context()), time.Now()})
		}
		status := http.StatusOK
		if err != nil {
			status, v = explain(monitor.Discreet(r.Context(), err))
		}
		text, err := json.Marshal(v)
		if err != nil {
			s.ui.Refuse(w, r, err)
			return
		}
		if prefix := httppath.Prefix(r); prefix != "" { // for the results of logLink; a string has no unescaped quotes
			text = bytes.ReplaceAll(text, []byte(`LogLink":"/v1/topologies/`), []byte(`LogLink":"`+prefix+`/v1/topologies/`))
		}
		if callback == "" {
			ui.Send(w, r, status, "application/json", text)
			return
		}
		ui.Send(w, r, http.StatusOK, "application/javascript", fmt.Appendf(nil, "%s(%s);", callback, text))
	})
}

// callbackOf returns the name of the function that the answer is to call; "": none. Storm answers the pages of all sites. Here
// ui.Guard lets through only requests of pages of the same origin.
func callbackOf(r *http.Request) (string, error) {
	name := r.URL.Query().Get("callback")
	switch {
	case name == "":
		return "", nil
	case !callbacks.MatchString(name):
		return "", monitor.Errorf(monitor.Invalid, "the callback is not a function name")
	}
	return name, nil
}

// explain returns an error in Storm's form, with its HTTP status.
func explain(err error) (int, object) {
	status, e := ui.Explain(err)
	text := http.StatusText(status)
	if status == http.StatusInternalServerError {
		text = "Server Error"
	}
	return status, object{"error": fmt.Sprint(status, " ", text), "errorMessage": e.Message}
}

// read calls make with what is known of the topology that a request names, and returns the result. The counts are not older than a
// second.
func (s *server) read(q *request, make func(*topology) (any, error)) (v any, err error) {
	t := &topology{window: cmp.Or(q.URL.Query().Get("window"), monitor.AllTime), sys: q.sys()}
	var known bool
	if t.hint, known = monitor.WindowName(t.window); !known {
		return nil, monitor.Errorf(monitor.Invalid, "the window is %q: 600, 10800, 86400 or :all-time is expected", t.window)
	}
	err = s.monitor.Read(q.Context(), q.PathValue("id"), func(r *monitor.Reading) error {
		t.Reading = r
		v, err = make(t)
		return err
	})
	return v, err
}

// sys reports whether a request asks for what belongs to the system, too.
func (q *request) sys() bool {
	text := strings.ToLower(q.URL.Query().Get("sys"))
	return text == "1" || text == "true"
}

// topology is what documents of a topology are made of.
type topology struct {
	*monitor.Reading
	window, hint string // the id and the name of the window that counts are asked for
	sys          bool   // names of the system are asked for, too
}

// hidden reports whether a name is one of the system's, and these are not asked for.
func (t *topology) hidden(name string) bool { return !t.sys && strings.HasPrefix(name, "__") }

// worker returns the worker of a task; nil: it has none.
func (t *topology) worker(task int) *monitor.Worker {
	for i := range t.Topology.Workers {
		if slices.Contains(t.Topology.Workers[i].TaskIDs, task) {
			return &t.Topology.Workers[i]
		}
	}
	return nil
}

// decimals returns a number as Storm writes latencies and shares: as a text.
func decimals(f float64) string { return strconv.FormatFloat(f, 'f', 3, 64) }

// pretty returns a duration as Storm writes it, such as 1d 2h 3m 4s.
func pretty(seconds float64) string {
	left := int(seconds)
	text := ""
	for _, unit := range []struct {
		name string
		size int
	}{{"s", 60}, {"m", 60}, {"h", 24}} {
		text = fmt.Sprint(left%unit.size, unit.name, " ", text)
		if left /= unit.size; left == 0 {
			return strings.TrimSpace(text)
		}
	}
	return fmt.Sprint(left, "d ", strings.TrimSpace(text))
}

// hostPort returns the address of a worker; nil has none.
func hostPort(w *monitor.Worker) (host string, port int) {
	if w == nil {
		return "", 0
	}
	i := strings.LastIndexByte(w.Address, ':')
	if i < 0 {
		return w.NodeName, 0
	}
	port, _ = strconv.Atoi(w.Address[i+1:])
	return w.NodeName, port
}

// logLink returns the path of the last lines that a worker has logged; 0: all workers, and component "": all components.
func logLink(topology string, worker int, component string) string {
	q := monitor.LogQuery{Worker: worker, Last: 1000}
	if component != "" {
		q.Components = []string{component}
	}
	text, _ := json.Marshal(q)
	return "/v1/topologies/" + url.PathEscape(topology) + "/logs?q=" + url.QueryEscape(string(text))
}

// lastError returns the last error of a component as fields of its entry.
func (t *topology) lastError(id string) object {
	var last *stats.ComponentError
	for i := range t.Stats.Errors {
		if t.Stats.Errors[i].Component == id {
			last = &t.Stats.Errors[i]
		}
	}
	if last == nil {
		return object{"lastError": "", "errorHost": "", "errorPort": nil, "errorTime": nil, "errorLapsedSecs": nil, "errorWorkerLogLink": ""}
	}
	e := t.failure(last)
	text := []rune(last.Message)
	e["lastError"] = string(text[:min(len(text), 200)])
	delete(e, "error")
	return e
}

// failure returns an error in Storm's form.
func (t *topology) failure(e *stats.ComponentError) object {
	w := t.worker(e.Task)
	host, port := hostPort(w)
	number := 0
	if w != nil {
		number = w.ID
	}
	return object{
		"error": e.Message, "errorTime": e.Time.Unix(), "errorHost": host, "errorPort": port,
		"errorLapsedSecs": int(t.Now.Sub(e.Time).Seconds()), "errorWorkerLogLink": logLink(t.Topology.Name, number, e.Component),
	}
}
