package match

// mostKinds is for how many kinds of events a key caches the runs that they have passed.
const mostKinds = 16

// passed caches, for some kinds of events (Matcher.Kind), how many of a key's first runs such an event has left unchanged. Without
// it, each event of a busy key would be checked against all runs.
type passed []pass

type pass struct {
	kind string
	runs int
}

// by returns how many of the first runs an event of a kind leaves unchanged.
func (p passed) by(kind string) int {
	for _, known := range p {
		if known.kind == kind {
			return known.runs
		}
	}
	return 0
}

// note records that an event of a kind has left the first runs unchanged.
func (p *passed) note(kind string, runs int) {
	if kind == "" {
		return
	}
	for i := range *p {
		if (*p)[i].kind == kind {
			(*p)[i].runs = runs
			return
		}
	}
	if len(*p) == mostKinds {
		*p = (*p)[1:]
	}
	*p = append(*p, pass{kind, runs})
}

// dropFirst records that the first run was removed.
func (p passed) dropFirst() {
	for i := range p {
		p[i].runs = max(0, p[i].runs-1)
	}
}
