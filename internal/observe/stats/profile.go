package stats

import (
	"slices"
	"strings"
)

// Profile says where a component's time goes, by samples of its tasks.
type Profile struct {
	Component string         `json:"component"`
	Samples   int            `json:"samples"`
	Stacks    []ProfileStack `json:"stacks"` // those with the most samples first
	Problems  []string       `json:"problems,omitempty"`
}

// ProfileStack are the samples with the same stack.
type ProfileStack struct {
	Frames  []string `json:"frames"` // function, file and line; the outermost frame first
	Samples int      `json:"samples"`
}

// Add adds the samples and problems of other tasks.
func (p *Profile) Add(o *Profile) {
	p.Component = o.Component
	at := map[string]int{}
	for i := range p.Stacks {
		at[strings.Join(p.Stacks[i].Frames, "\n")] = i
	}
	for _, s := range o.Stacks {
		p.Samples += s.Samples
		key := strings.Join(s.Frames, "\n")
		if i, known := at[key]; known {
			p.Stacks[i].Samples += s.Samples
			continue
		}
		at[key] = len(p.Stacks)
		p.Stacks = append(p.Stacks, s)
	}
	slices.SortStableFunc(p.Stacks, func(a, b ProfileStack) int { return b.Samples - a.Samples })
	p.Problems = append(p.Problems, o.Problems...)
}
