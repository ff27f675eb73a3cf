package operations

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"

	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/standing"
	"github.com/gstorm/gstorm/monitor"
)

// Worker is a worker that answers questions. host.Worker implements it.
type Worker interface {
	Snapshot() stats.Snapshot
	Failures(most int) stats.Failures
	Queries() []standing.Status
	Profile(component string) stats.Profile
}

// Question is the part of an operation that workers carry out. Agents and workers of different versions send each other its arguments and
// answers as JSON, so these may only get more fields.
type Question interface {
	// Command returns what a worker is told, as JSON, if several requests are open at the same time. The answer is enough for all of
	// them. requests has one or more elements.
	Command(requests []url.Values) (json.RawMessage, error)
	// Work carries out a command for the tasks of one worker.
	Work(w Worker, command json.RawMessage) (json.RawMessage, error)
	// Join makes one answer to a request from several. It leaves out what the request does not ask for.
	Join(request url.Values, parts []Part) (json.RawMessage, error)
}

// question implements Question with commands of type C and answers of type A.
type question[C, A any] struct {
	// command returns what a request asks for.
	command func(request url.Values) C
	// widen returns a command whose answer is enough for a and for b.
	widen func(a, b C) C
	work  func(w Worker, command C) A
	// add adds a part from a node, whose name may be "", to the answer to a command.
	add func(sum *A, part A, node string, command C)
}

// Command implements Question.
func (q question[C, A]) Command(requests []url.Values) (json.RawMessage, error) {
	all := q.command(requests[0])
	for _, r := range requests[1:] {
		all = q.widen(all, q.command(r))
	}
	return json.Marshal(all)
}

// Work implements Question.
func (q question[C, A]) Work(w Worker, command json.RawMessage) (json.RawMessage, error) {
	var c C
	if err := json.Unmarshal(command, &c); err != nil {
		return nil, fmt.Errorf("the command can't be read: %w", err)
	}
	return json.Marshal(q.work(w, c))
}

// Join implements Question.
func (q question[C, A]) Join(request url.Values, parts []Part) (json.RawMessage, error) {
	sum, err := q.join(request, parts)
	if err != nil {
		return nil, err
	}
	return json.Marshal(sum)
}

func (q question[C, A]) join(request url.Values, parts []Part) (sum A, err error) {
	command := q.command(request)
	for _, p := range parts {
		var part A
		if err := json.Unmarshal(p.Answer, &part); err != nil {
			return sum, fmt.Errorf("the answer of node %q can't be read: %w", p.Node, err)
		}
		q.add(&sum, part, p.Node, command)
	}
	return sum, nil
}

// ask asks the workers of a topology, and returns their joined answer.
func (q question[C, A]) ask(ctx context.Context, c *Call, t *monitor.Topology) (sum A, err error) {
	parts, err := c.Backend.Ask(ctx, t, c.Operation, c.Arguments)
	if err != nil {
		return sum, err
	}
	return q.join(c.Arguments, parts)
}
