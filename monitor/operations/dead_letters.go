package operations

import (
	"context"

	"github.com/gstorm/gstorm/internal/model/secrets"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/monitor"
)

// Retries knows the dead letters of topologies.
//
// name is the name of a topology, and t is the topology if monitor.Source.Look returns it. If t is nil, the topology has ended, or there never
// was one with that name.
type Retries interface {
	// Letters returns the newest dead letters, with their values. There are none if there never was such a topology.
	Letters(ctx context.Context, name string, t *monitor.Topology, most int) (*stats.DeadLetters, error)
	// Replay has dead letters emitted again as soon as possible, and returns how many were chosen.
	Replay(ctx context.Context, name string, t *monitor.Topology, c stats.LetterChoice) (int, error)
	// Drop removes dead letters, and returns how many.
	Drop(ctx context.Context, name string, t *monitor.Topology, c stats.LetterChoice) (int, error)
}

// DeadLetters returns the newest dead letters, as stats.DeadLetters. With the role read a client sees which tuples failed and why. Values and
// the ids of messages are data, and need the role operate.
var DeadLetters = Operation{
	Route: "GET dead-letters", Role: monitor.Read,
	Doc: Doc{
		Summary: "Tuples that have failed gstorm.retry.max times in a row, or after their spout had ended, the newest first, of a topology that runs or has run.",
		Remark:  dataRemark, Parameters: []Parameter{{Name: "last", Description: "How many, at most.", Kind: Integer, Least: 1, Most: 10_000, Default: 100}}, Answer: `{"max", "total", "full", "letters": […]}`,
	},
	Do: answerLetters,
}

// ReplayLetters has dead letters emitted again.
var ReplayLetters = Operation{
	Route: "POST dead-letters/replay", Role: monitor.Operate,
	Doc: Doc{Summary: "Has dead letters emitted again by their spouts. Those that are acked then are removed.", Body: choiceSchema, Answer: `{"done": how many}`, Schema: doneSchema},
	Do:  func(ctx context.Context, c *Call) (any, error) { return workLetters(ctx, c, c.Backend.Replay) },
}

// DropLetters removes dead letters.
var DropLetters = Operation{
	Route: "POST dead-letters/drop", Role: monitor.Operate,
	Doc: Doc{Summary: "Removes dead letters.", Body: choiceSchema, Answer: `{"done": how many}`, Schema: doneSchema},
	Do:  func(ctx context.Context, c *Call) (any, error) { return workLetters(ctx, c, c.Backend.Drop) },
}

const (
	choiceSchema = `{"$ref": "#/components/schemas/LetterChoice"}`
	doneSchema   = `{"type": "object", "properties": {"done": {"type": "integer"}}}`
	mostChosen   = 10_000 // ids in a request
)

// past returns the topology that a request names. If there is none, t is nil and unknown says so. name may then be that of a topology that has
// ended.
func past(c *Call) (name string, t *monitor.Topology, unknown error) {
	t, unknown = c.Monitor.Find(c.Topology)
	if t != nil {
		return t.Name, t, nil
	}
	return c.Topology, nil, unknown
}

func answerLetters(ctx context.Context, c *Call) (any, error) {
	name, t, unknown := past(c)
	all, err := c.Backend.Letters(ctx, name, t, number(c.Arguments, "last"))
	switch {
	case err != nil:
		return nil, err
	case t == nil && all.Total+all.Damaged+len(all.Missing) == 0:
		return nil, unknown
	}
	all.Letters = append([]stats.DeadLetter{}, all.Letters...) // an empty list is [], and not null
	if !monitor.MayChange(c.Role) {
		for i := range all.Letters {
			l := &all.Letters[i]
			l.Message, l.Values, l.More = "", nil, 0
			l.Cause.Reason = secrets.WithoutValues(l.Cause.Reason)
		}
		all.Causes = withoutValues(all.Causes)
	}
	return all, nil
}

// workLetters replays or drops dead letters.
func workLetters(ctx context.Context, c *Call, do func(context.Context, string, *monitor.Topology, stats.LetterChoice) (int, error)) (any, error) {
	var choice stats.LetterChoice
	if err := c.Body(&choice); err != nil {
		return nil, err
	}
	if choice.All == (len(choice.IDs) > 0) || len(choice.IDs) > mostChosen {
		return nil, monitor.Errorf(monitor.Invalid, `say which: {"ids":[…]} with up to %d, or {"all":true}`, mostChosen)
	}
	name, t, unknown := past(c)
	done, err := do(ctx, name, t, choice)
	switch {
	case err != nil:
		return nil, err
	case done == 0 && t == nil:
		return nil, unknown
	case done == 0 && !choice.All:
		return nil, monitor.Errorf(monitor.NotFound, "there is no dead letter %q", choice.IDs[0])
	}
	return DoneLetters{done}, nil
}

// DoneLetters is the answer to ReplayLetters and DropLetters.
type DoneLetters struct {
	Done int `json:"done"` // how many
}
