package operations

import (
	"context"
	"maps"
	"net/url"
	"slices"

	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/monitor"
)

// ShowProfile returns where the time of a component goes, as stats.Profile. Samples are taken while somebody asks, so the first answer has
// none, and each later one has all since the first.
var ShowProfile = Operation{
	Route: "GET components/{component}/profile", Role: monitor.Operate,
	Doc: Doc{
		Summary:    "The time that a component spends in each function and line. Its tasks take samples for ten seconds after each request, so ask again every second or two: each answer has all samples since the first request.",
		Parameters: []Parameter{{Name: "component", Description: "The component's id.", Kind: Text}}, Answer: `{"component", "samples", "stacks": [{"frames", "samples"}], "problems"}`,
	},
	Do: answerProfile, Name: "profile", Question: profileQuestion,
}

// profileQuestion tells workers which components to sample. The answer has the profile of each.
var profileQuestion = question[[]string, map[string]stats.Profile]{
	command: func(request url.Values) []string { return []string{request.Get("component")} },
	widen: func(a, b []string) []string {
		all := slices.Concat(a, b)
		slices.Sort(all)
		return slices.Compact(all)
	},
	work: func(w Worker, components []string) map[string]stats.Profile {
		all := map[string]stats.Profile{}
		for _, id := range components {
			all[id] = w.Profile(id)
		}
		return all
	},
	add: func(sum *map[string]stats.Profile, part map[string]stats.Profile, _ string, components []string) {
		if *sum == nil {
			*sum = map[string]stats.Profile{}
		}
		for _, id := range components {
			both, more := (*sum)[id], part[id]
			both.Add(&more)
			(*sum)[id] = both
		}
	},
}

func answerProfile(ctx context.Context, c *Call) (any, error) {
	t, err := c.Monitor.Find(c.Topology)
	if err != nil {
		return nil, err
	}
	id := c.Arguments.Get("component")
	if t.Plan != nil && t.Plan.Component(id) == nil {
		var known []string
		for i := range t.Plan.Components {
			known = append(known, t.Plan.Components[i].ID)
		}
		return nil, monitor.Unknown("component", id, known)
	}
	all, err := profileQuestion.ask(ctx, c, t)
	if err != nil {
		return nil, err
	}
	for answer := range maps.Values(all) {
		answer.Component, answer.Stacks = id, append([]stats.ProfileStack{}, answer.Stacks...) // an empty list is [], and not null
		return &answer, nil
	}
	return &stats.Profile{Component: id, Stacks: []stats.ProfileStack{}, Problems: []string{"no worker has answered"}}, nil
}
