package reports

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/gstorm/gstorm/cluster/agent/internal/web"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/standing"
	"github.com/gstorm/gstorm/monitor/operations"
)

const (
	// AwaitAnswers is how long a node waits for the answers of its workers, which get a question when they report, every second.
	AwaitAnswers = 3 * time.Second
	// activeWithin is the maximum age of a worker's counts for a request to wait for that worker.
	activeWithin = 3 * time.Second
)

// nodeQuestions are the open questions to this node's workers, and the answers. A worker gets the questions as the answer to its report.
type nodeQuestions struct {
	mu   sync.Mutex // guards all below
	last uint64     // number of the newest request
	open map[questionKey]*nodeQuestion
}

type questionKey struct{ operation, topology string }

// nodeQuestion has the requests for an operation on a topology that wait for answers.
type nodeQuestion struct {
	requests map[uint64]url.Values // by number
	told     map[int]uint64        // by worker: the newest request when the worker was told what to answer
	answers  map[int]workerAnswer  // by worker
	news     chan struct{}         // closed and replaced when a worker has answered
}

// workerAnswer is the newest answer of a worker. It is enough for the requests up to a number.
type workerAnswer struct {
	upTo uint64
	text json.RawMessage
}

// begin notes a request, and returns its number.
func (q *nodeQuestions) begin(key questionKey, request url.Values) uint64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.open == nil {
		q.open = map[questionKey]*nodeQuestion{}
	}
	if q.open[key] == nil {
		q.open[key] = &nodeQuestion{requests: map[uint64]url.Values{}, told: map[int]uint64{}, answers: map[int]workerAnswer{}, news: make(chan struct{})}
	}
	q.last++
	q.open[key].requests[q.last] = request
	return q.last
}

// end removes a request, and the answers if no other request waits for them.
func (q *nodeQuestions) end(key questionKey, number uint64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	delete(q.open[key].requests, number)
	if len(q.open[key].requests) == 0 {
		delete(q.open, key)
	}
}

// command returns what a reporting worker has to answer for an operation, or nil if there is nothing.
func (q *nodeQuestions) command(o *operations.Operation, topology string, worker int) (json.RawMessage, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	of := q.open[questionKey{o.Name, topology}]
	if of == nil {
		return nil, nil
	}
	var requests []url.Values
	newest := uint64(0)
	for number, request := range of.requests {
		if number > of.answers[worker].upTo {
			requests, newest = append(requests, request), max(newest, number)
		}
	}
	if len(requests) == 0 {
		return nil, nil
	}
	of.told[worker] = newest
	return o.Question.Command(requests)
}

// add takes the answer of a worker. It ignores answers that no request waits for any more.
func (q *nodeQuestions) add(key questionKey, worker int, text json.RawMessage) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if of := q.open[key]; of != nil {
		of.answers[worker] = workerAnswer{of.told[worker], text}
		close(of.news)
		of.news = make(chan struct{})
	}
}

// answers returns the answers to a request. all is true if each of the workers has answered. news is closed when there is another answer.
func (q *nodeQuestions) answers(key questionKey, number uint64, workers []int) (parts []operations.Part, all bool, news <-chan struct{}) {
	q.mu.Lock()
	defer q.mu.Unlock()
	of := q.open[key]
	all = true
	for _, w := range workers {
		if a := of.answers[w]; a.upTo >= number {
			parts = append(parts, operations.Part{Answer: a.text})
		} else {
			all = false
		}
	}
	return parts, all, of.news
}

// getNodeAnswer answers for the workers of a topology on this node.
func (rs *Reports) getNodeAnswer(w http.ResponseWriter, r *http.Request, o *operations.Operation) error {
	ask, request := rs.askWorkers, r.URL.Query()
	if o.ByAgent {
		ask = rs.answerForWorkers
	}
	parts, err := ask(r.Context(), o, r.PathValue("id"), request)
	if err != nil {
		return err
	}
	answer, err := o.Question.Join(request, parts)
	if err != nil {
		return err
	}
	return web.Answer(w, answer)
}

// askWorkers asks the workers of a topology on this node, and waits up to AwaitAnswers for their answers.
func (rs *Reports) askWorkers(ctx context.Context, o *operations.Operation, topology string, request url.Values) ([]operations.Part, error) {
	key := questionKey{o.Name, topology}
	number := rs.questions.begin(key, request)
	defer rs.questions.end(key, number)
	ctx, cancel := context.WithTimeout(ctx, AwaitAnswers)
	defer cancel()
	for {
		parts, all, news := rs.questions.answers(key, number, rs.Counts.activeWorkers(topology))
		if all {
			return parts, nil
		}
		select {
		case <-news:
		case <-ctx.Done():
			return parts, nil
		}
	}
}

// answerForWorkers answers in place of the workers of a topology on this node (operations.Operation.ByAgent).
func (rs *Reports) answerForWorkers(ctx context.Context, o *operations.Operation, topology string, request url.Values) (parts []operations.Part, err error) {
	command, err := o.Question.Command([]url.Values{request})
	if err != nil {
		return nil, err
	}
	for _, s := range rs.presentCounts(ctx, topology) {
		answer, err := o.Question.Work(reportedWorker(s.Stats), command)
		if err != nil {
			return nil, err
		}
		parts = append(parts, operations.Part{Answer: answer})
	}
	return parts, nil
}

// presentCounts returns the counts of the workers that a topology has on this node. A worker that has just started has not reported yet that it runs, or
// its last report is of its previous process, which has ended. presentCounts waits for the reports of such workers, up to AwaitAnswers.
func (rs *Reports) presentCounts(ctx context.Context, topology string) (present []api.WorkerStats) {
	ctx, cancel := context.WithTimeout(ctx, AwaitAnswers)
	defer cancel()
	look := time.NewTicker(100 * time.Millisecond)
	defer look.Stop()
	for {
		state, _ := rs.member.Consensus.State()
		t, err := state.ByID(topology)
		if err != nil { // it has just ended
			return nil
		}
		here := slices.DeleteFunc(slices.Clone(t.Placement.Workers), func(w fsm.Worker) bool { return w.Node != rs.member.ID })
		present = slices.DeleteFunc(rs.Counts.of(topology), func(s api.WorkerStats) bool {
			return !slices.ContainsFunc(here, func(w fsm.Worker) bool { return w.ID == s.Worker })
		})
		running := 0
		for i := range present {
			if state := present[i].Stats.State; state == stats.Running || state == stats.Draining {
				running++
			}
		}
		if running == len(here) || t.Resting() {
			return present
		}
		select {
		case <-ctx.Done():
			return present
		case <-look.C:
		}
	}
}

// reportedWorker is a worker as its last report shows it. It implements operations.Worker.
type reportedWorker stats.Snapshot

// Snapshot implements operations.Worker.
func (w reportedWorker) Snapshot() stats.Snapshot { return stats.Snapshot(w) }

// Queries implements operations.Worker. Reports have none.
func (w reportedWorker) Queries() []standing.Status { return nil }

// Profile implements operations.Worker. Reports have none.
func (reportedWorker) Profile(component string) stats.Profile {
	return stats.Profile{Component: component}
}

// Failures implements operations.Worker. Reports have none.
func (w reportedWorker) Failures(int) stats.Failures { return stats.Failures{} }

// postAnswer takes the answer of a worker of this node.
func (rs *Reports) postAnswer(w http.ResponseWriter, r *http.Request, o *operations.Operation) error {
	var given struct {
		Topology string `json:"topology"`
		Worker   int    `json:"worker"`
	}
	var all map[string]json.RawMessage // the answer has the operation's name
	text, err := io.ReadAll(r.Body)
	if err == nil {
		err = json.Unmarshal(text, &given)
	}
	if err == nil {
		err = json.Unmarshal(text, &all)
	}
	if err != nil {
		return &api.Error{Kind: api.Invalid, Message: err.Error()}
	}
	rs.questions.add(questionKey{o.Name, given.Topology}, given.Worker, all[o.Name])
	w.WriteHeader(http.StatusNoContent)
	return nil
}
