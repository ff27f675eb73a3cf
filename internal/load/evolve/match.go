package evolve

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/load/evolve/internal/keytypes"
	"github.com/gstorm/gstorm/internal/query/job"
)

// matching pairs the stored parts with those of the new version. It prefers a refusal to a guess: a pair must be the only one that
// the evidence allows.
type matching struct {
	stored, fresh []*part
	next          map[*part]*part // of a stored part
	former        map[*part]*part // of a new part
	changed       map[*part]bool  // stored parts whose successors have states with another meaning
	forced        map[*part]bool  // stored parts that the user has paired
	settled       map[*part]bool  // parts that pairFlowQueries has left without a pair
	spouts        map[string]string
	upgrades      map[[2]*part]*job.Upgrade
}

type test func(o, n *part) bool

func (m *matching) pair(o, n *part) {
	m.next[o], m.former[n] = n, o
	if n.Kind == spoutKind && !o.Unused {
		m.spouts[o.ID] = n.ID
	}
}

// run pairs what is not paired yet. Spouts come first, because they are a part of the meaning of all other states, and parts that were in use
// before those that were not.
func (m *matching) run() {
	for _, spouts := range []bool{true, false} {
		if !spouts {
			m.pairFlowQueries()
			m.pairQueries()
			m.pairCalls()
		}
		m.stages(func(o *part) bool { return (o.Kind == spoutKind) == spouts && !o.Unused })
		for _, alike := range []test{sameName, func(o, n *part) bool { return mayMove(o, n) && identical(o, n) }} {
			m.unique(func(o *part) bool { return (o.Kind == spoutKind) == spouts && o.Unused }, func(o, n *part) bool { return alike(o, n) && m.sameMeaning(o, n) })
		}
	}
	m.unique(func(o *part) bool { return !o.Unused }, m.replacesSteps)
	m.unique(func(o *part) bool { return !o.Unused }, m.beginsSteps)
}

// replacesSteps reports whether code without state stands between the same inputs and consumers as such code did, as after a filter was added to
// a flow. It then gets the carried tuples and the dead letters.
func (m *matching) replacesSteps(o, n *part) bool {
	return areStateless(o, n) && sameConsumers(o, n) && o.Upstream == n.Upstream && m.sameMeaning(o, n)
}

// beginsSteps is replacesSteps for the first of two new bolts, as when the filter has a name.
func (m *matching) beginsSteps(o, n *part) bool {
	continues := func(o, second *part) bool {
		inputs := second.of.Inputs
		return areStateless(o, second) && sameConsumers(o, second) && len(inputs) == 1 && inputs[0].From == n.ID
	}
	return areStateless(o, n) && o.Upstream == n.Upstream && m.sameMeaning(o, n) && len(m.candidates(o, continues)) == 1
}

func areStateless(o, n *part) bool {
	return o.Kind == codeKind && n.Kind == codeKind && !o.stateful() && !n.stateful() && o.anyKey == ""
}

func sameConsumers(o, n *part) bool {
	return o.Tail == n.Tail && slices.Equal(o.Downstream, n.Downstream)
}

func (m *matching) stages(among func(*part) bool) {
	stage := func(alike test) {
		m.unique(among, func(o, n *part) bool { return alike(o, n) && m.sameMeaning(o, n) })
	}
	named := func(o, n *part) bool {
		return n.Name != "" && o.Name == n.Name && o.Class == n.Class && o.Target == n.Target
	}
	stage(func(o, n *part) bool { return o.ID == n.ID && named(o, n) })
	stage(named)
	stage(func(o, n *part) bool { return o.Target != "" && o.Target == n.Target })
	m.inOrder(among)
	stage(func(o, n *part) bool {
		return mayMove(o, n) && o.Label == n.Label && o.Upstream == n.Upstream && overlap(o.Downstream, n.Downstream)
	})
	stage(func(o, n *part) bool { return mayMove(o, n) && likely(o, n) })
	stage(func(o, n *part) bool { return mayMove(o, n) && likely(o, n) && sameCall(o, n) })
	stage(sameName)
	for _, replaces := range []test{sameName, m.samePlace} {
		for _, o := range m.unique(among, func(o, n *part) bool {
			return o.Kind == n.Kind && replaces(o, n) && !m.sameMeaning(o, n) && !m.hasCandidates(o)
		}) {
			m.changed[o] = true
		}
	}
}

// unique pairs the parts that pass a test with no other one, and returns the stored ones.
func (m *matching) unique(among func(*part) bool, passes test) (paired []*part) {
	found, suitors := map[*part][]*part{}, map[*part]int{}
	for _, o := range m.stored {
		if m.next[o] == nil && among(o) {
			found[o] = m.candidates(o, passes)
			for _, n := range found[o] {
				suitors[n]++
			}
		}
	}
	for _, o := range m.stored {
		if len(found[o]) == 1 && suitors[found[o][0]] == 1 {
			m.pair(o, found[o][0])
			paired = append(paired, o)
		}
	}
	return paired
}

// candidates returns the new parts without a pair that pass a test.
func (m *matching) candidates(o *part, passes test) (list []*part) {
	for _, n := range m.fresh {
		if m.former[n] == nil && !m.settled[o] && !m.settled[n] && passes(o, n) {
			list = append(list, n)
		}
	}
	return list
}

// inOrder pairs identical parts in the order of their ids, if both versions have equally many. Plan warns of such twins.
func (m *matching) inOrder(among func(*part) bool) {
	passes := func(o, n *part) bool {
		return (o.ID == n.ID || mayMove(o, n)) && identical(o, n) && m.sameMeaning(o, n)
	}
	for _, first := range m.stored {
		if m.next[first] != nil || !among(first) {
			continue
		}
		fresh := m.candidates(first, passes)
		if len(fresh) == 0 {
			continue
		}
		stored := slices.DeleteFunc(slices.Clone(m.stored), func(o *part) bool { return m.next[o] != nil || !among(o) || !passes(o, fresh[0]) })
		for i := 0; len(stored) == len(fresh) && i < len(fresh); i++ {
			m.pair(stored[i], fresh[i])
		}
	}
}

// suspects returns the new parts that a stored part without a pair may have become.
func (m *matching) suspects(o *part) []*part {
	return m.candidates(o, func(o, n *part) bool {
		if o.Kind == spoutKind {
			return n.Kind == spoutKind && m.replacesSpout(o, n)
		}
		return o.Kind == n.Kind && (m.resembles(o, n) || m.samePlace(o, n))
	})
}

func (m *matching) hasCandidates(o *part) bool {
	return len(m.candidates(o, func(o, n *part) bool { return m.sameMeaning(o, n) && mayMove(o, n) && likely(o, n) })) > 0
}

func (m *matching) resembles(o, n *part) bool {
	return m.sameMeaning(o, n) && (likely(o, n) || o.Label == n.Label || overlap(o.Downstream, n.Downstream) || openEnded(o, n) && o.Upstream == n.Upstream)
}

// replacesSpout reports whether a new spout may read again what a stored one has read.
func (m *matching) replacesSpout(o, n *part) bool {
	if o.assumed {
		return n.Offsets
	}
	if o.Class == n.Class && o.Target == n.Target || overlap(o.Downstream, n.Downstream) {
		return true
	}
	for before, after := range m.next {
		if slices.Contains(before.Sources, o.ID) && slices.Contains(after.Sources, n.ID) {
			return true
		}
	}
	return false
}

// samePlace reports whether an unnamed part stands where another one stood.
func (m *matching) samePlace(o, n *part) bool {
	if o.Name != "" && n.Name != "" || o.Kind == spoutKind || !o.stateful() || !n.stateful() {
		return false
	}
	if openEnded(o, n) {
		return o.Label == n.Label && o.Upstream == n.Upstream && o.Tail == n.Tail && m.sameSources(o.Sources, n.Sources)
	}
	return overlap(o.Downstream, n.Downstream) && (o.Label == n.Label || o.Upstream == n.Upstream)
}

// callSuffix matches the end of the ID of a query's stage before a call.
var callSuffix = regexp.MustCompile(`\.call\d+$`)

// sameCall reports whether two parts are the stages before the call of the same number in their queries.
func sameCall(o, n *part) bool {
	suffix := callSuffix.FindString(o.ID)
	return o.Kind == queryKind && suffix != "" && strings.HasSuffix(n.ID, suffix)
}

func sameName(o, n *part) bool { return n.Name != "" && (o.Name == n.Name || o.Was == n.Name) }

// mayMove reports whether the description is enough to give the state of a part to one with another name. It is not for spouts with code of the
// user, which may read anything, and for code of another class or with other states.
func mayMove(o, n *part) bool {
	switch unnamed := o.Name == "" || n.Name == ""; {
	case o.Kind == spoutKind && !o.Builtin, o.Target != n.Target:
		return unnamed && o.Class == n.Class
	case !o.Builtin:
		return o.Class == n.Class && (o.Class != "" || unnamed) && (o.Label == n.Label || !o.stateful() || overlap(o.States, n.States) && o.Class != "persistent_aggregate")
	}
	return true
}

func identical(o, n *part) bool {
	return o.Class == n.Class && o.Label == n.Label && o.Upstream == n.Upstream && o.Tail == n.Tail && o.Target == n.Target && slices.Equal(o.Downstream, n.Downstream)
}

// likely reports whether little has changed about a part, or nothing on which its values depend. The same steps are no evidence if they have
// code and lead elsewhere: one branch may have replaced another.
func likely(o, n *part) bool {
	label, upstream := o.Label == n.Label, o.Upstream == n.Upstream
	switch {
	case o.keeps() && upstream && !o.Opaque:
		return true
	case openEnded(o, n):
		return label
	case len(o.Downstream) == 0 || len(n.Downstream) == 0:
		return label && upstream
	}
	return overlap(o.Downstream, n.Downstream) && (label || upstream)
}

// openEnded reports whether two parts have nothing named downstream.
func openEnded(o, n *part) bool { return len(o.Downstream)+len(n.Downstream) == 0 }

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(name string) bool { return slices.Contains(b, name) })
}

func (m *matching) sameMeaning(o, n *part) bool { return o.Kind == n.Kind && m.difference(o, n) == nil }

// difference is why the state of a part means something else in another one.
type difference struct {
	what     string
	readable bool // the values can be kept nevertheless
}

// difference compares two parts of one kind. It returns nil if their states have the same meaning.
func (m *matching) difference(o, n *part) *difference {
	switch {
	case o.assumed:
	case o.Kind == queryKind && (o.keeps() || n.keeps()):
		return m.queryDifference(o, n)
	case o.Kind == spoutKind && (o.Builtin != n.Builtin || o.Builtin && o.Class != n.Class):
		return &difference{"its source", true}
	case o.Kind == sinkKind || o.Kind == spoutKind:
	case o.Shape != n.Shape || len(o.Sides) != len(n.Sides):
		return &difference{map[string]string{"window": "its window", "join": "its tables or inputs", "match": "its pattern"}[o.Kind], false}
	case len(o.Key) != len(n.Key) && (o.stateful() || n.stateful() || o.Kind == codeKind):
		return &difference{"its key", false}
	case !sameKey(o, n) && (o.stateful() || n.stateful() || o.Kind == codeKind):
		return &difference{"its key", true}
	case (o.stateful() || n.stateful()) && keytypes.AreLost(o.Key, o.KeyTypes, n.KeyTypes):
		return &difference{"the type of its key", true}
	case o.Kind == "window" && !sharesAggregates(o, n):
		return &difference{"all its aggregates", false}
	case !m.sameSources(o.Sources, n.Sources):
		return &difference{fmt.Sprintf("its source, from %s to %s", strings.Join(o.Sources, " and "), strings.Join(n.Sources, " and ")), true}
	}
	for i := range min(len(o.Sides), len(n.Sides)) {
		if !m.sameSources(o.Sides[i].Sources, n.Sides[i].Sources) {
			return &difference{fmt.Sprintf("the source of its input %d", i+1), true}
		}
	}
	return nil
}

// sameKey reports whether two parts have the same key fields, in an order that can be converted. The inputs of a bolt can have different names for
// them, and can be reordered.
func sameKey(o, n *part) bool {
	return slices.Equal(o.Key, n.Key) || keyOrder(o, n) != nil || o.Kind == codeKind && groupsBy(n, o.Key)
}

func groupsBy(n *part, key []string) bool {
	return slices.ContainsFunc(n.of.Inputs, func(in gstorm.Input) bool { return slices.Equal(in.Fields, key) })
}

// keyOrder returns for each key field of a new part its place in the stored keys; nil: the keys need no conversion, or can't have one. Timers have
// their keys inside of values too.
func keyOrder(o, n *part) (order []int) {
	if slices.Equal(o.Key, n.Key) || !sameSet(o.Key, n.Key) || o.Timers || o.Kind == codeKind && groupsBy(n, o.Key) {
		return nil
	}
	for _, field := range n.Key {
		order = append(order, slices.Index(o.Key, field))
	}
	return order
}

func sameSet(a, b []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}

// sameSources reports whether a part still reads one of its spouts, or these are all gone, which is decided with their offsets.
func (m *matching) sameSources(stored, fresh []string) bool {
	gone := true
	for _, id := range stored {
		if next, ok := m.spouts[id]; ok {
			if slices.Contains(fresh, next) {
				return true
			}
			gone = false
		}
	}
	return gone
}
