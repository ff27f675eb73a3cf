package operations

import (
	"context"
	"net/url"
	"slices"

	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/monitor"
)

// GiveUp makes dead letters of stuck tuples. The answer is a GivenUpTuples. The request fails if no tuple is or will be a dead letter.
var GiveUp = Operation{
	Route: "POST failures/give-up", Role: monitor.Operate,
	Doc: Doc{
		Summary: "Makes dead letters of stuck tuples, by their ids among the failures, so that the later tuples of their keys continue.",
		Remark:  "With all, it takes the oldest 1,000.", Body: choiceSchema,
		Answer: `{"tuples": [{"id", "component", "outcome": "dead_letter", "pending", "refused" or "not_stuck", "letter", "reason"}]}`,
	},
	Do: answerGiveUp, Name: "give-up", Question: giveUpQuestion,
}

// GivenUpTuples is the answer to GiveUp.
type GivenUpTuples struct {
	Tuples []stats.GivenUp `json:"tuples"` // in the order of the request
}

// giveUpQuestion only has IDs: a repeated request for all tuples would also give up those that have become stuck since.
var giveUpQuestion = question[[]string, []stats.GivenUp]{
	command: func(request url.Values) []string { return request["id"] },
	widen:   func(a, b []string) []string { return slices.Concat(a, b) },
	work: func(w Worker, ids []string) []stats.GivenUp {
		if w, ok := w.(interface {
			GiveUp([]string) []stats.GivenUp
		}); ok { // Worker is released, and can't get more methods
			return w.GiveUp(ids)
		}
		return nil
	},
	add: func(sum *[]stats.GivenUp, part []stats.GivenUp, _ string, _ []string) { *sum = append(*sum, part...) },
}

func answerGiveUp(ctx context.Context, c *Call) (any, error) {
	var choice stats.LetterChoice
	if err := c.Body(&choice); err != nil {
		return nil, err
	}
	if choice.All == (len(choice.IDs) > 0) || len(choice.IDs) > stats.KeptFailures {
		return nil, monitor.Errorf(monitor.Invalid, `say which: {"ids":[…]} with up to %d, or {"all":true}`, stats.KeptFailures)
	}
	t, err := c.Monitor.Find(c.Topology)
	if err != nil {
		return nil, err
	}
	if choice.All {
		if choice.IDs, err = stuckIDs(ctx, c, t); err != nil || len(choice.IDs) == 0 {
			return GivenUpTuples{[]stats.GivenUp{}}, err
		}
	}
	known, err := giveUpQuestion.ask(ctx, &Call{Operation: c.Operation, Backend: c.Backend, Arguments: url.Values{"id": choice.IDs}}, t)
	if err != nil {
		return nil, err
	}
	var all GivenUpTuples
	for _, id := range choice.IDs {
		one := stats.GivenUp{ID: id, Outcome: stats.GiveUpUnknown}
		if at := slices.IndexFunc(known, func(o stats.GivenUp) bool { return o.ID == id }); at >= 0 {
			one = known[at]
		}
		all.Tuples = append(all.Tuples, one)
	}
	switch first := &all.Tuples[0]; {
	case slices.ContainsFunc(all.Tuples, func(o stats.GivenUp) bool { return o.Accepted() }):
		return all, nil
	case first.Outcome == stats.GiveUpRefused:
		return nil, monitor.Errorf(monitor.Conflict, "%s", first)
	default:
		return nil, monitor.Errorf(monitor.NotFound, "%s", first)
	}
}

// stuckIDs returns the IDs of the oldest stuck tuples of a topology.
func stuckIDs(ctx context.Context, c *Call, t *monitor.Topology) (ids []string, err error) {
	all, err := failuresQuestion.ask(ctx, &Call{Operation: &Failures, Backend: c.Backend, Arguments: url.Values{"last": {"1000"}}}, t)
	for i := range all.Failures {
		if f := &all.Failures[i]; f.Kind == stats.StuckTuple {
			ids = append(ids, f.ID)
		}
	}
	return ids, err
}
