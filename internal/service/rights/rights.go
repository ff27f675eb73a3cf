// Package rights says what a user may do: a role in the whole cluster, and verbs on some topologies. What is not granted is denied.
package rights

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"unicode"
)

// Verb is something that can be done with a topology.
type Verb string

// The verbs.
const (
	Status  Verb = "status"  // see lists, counts, logs, errors, boards, events and metrics, without the values of tuples
	Views   Verb = "views"   // read the views that have names
	State   Verb = "state"   // also read the state of any component as a view
	Call    Verb = "call"    // call functions
	Queries Verb = "queries" // add, change and drop standing queries, and see their answers; includes Status
	Manage  Verb = "manage"  // see tuples, and change what runs without changing its program; includes Status
	Deploy  Verb = "deploy"  // submit, upgrade and roll back, and work with savepoints and stored state; includes Manage
)

// Verbs are all verbs.
var Verbs = []Verb{Status, Views, State, Call, Queries, Manage, Deploy}

// The roles. Each includes the ones before it.
const (
	Read    = "read"
	Operate = "operate"
	Admin   = "admin"
)

var roles = []string{Read, Operate, Admin}

// includes has the verbs that each word of a grant stands for.
var includes = map[string][]Verb{
	"status": {Status}, "views": {Views}, "state": {State, Views}, "call": {Call}, "queries": {Queries, Status}, "manage": {Manage, Status},
	"deploy": {Deploy, Manage, Status}, Read: {Status, Views, State}, Operate: Verbs,
}

// Rights are what a user may do. The zero value allows nothing.
type Rights struct {
	// Role applies to all topologies, and to what belongs to none, such as nodes and secrets; "": none.
	Role string
	// ReadExcludesState takes the verb State away from the role Read, also in grants. It is a setting of the server, and not a part of String.
	ReadExcludesState bool

	grants []grant
}

// grant allows some verbs on some topologies.
type grant struct {
	words      []string // keys of includes
	topologies []string // names, or prefixes followed by *
}

// Grant returns the rights to use verbs on topologies. A verb may also be the role read or operate, which stands for its verbs. A topology is
// a name, or a prefix followed by *.
func Grant(verbs, topologies []string) (Rights, error) {
	if len(verbs) == 0 || len(topologies) == 0 {
		return Rights{}, fmt.Errorf("rights need a verb and a topology, as in %s:shop-*", Call)
	}
	for _, word := range verbs {
		if word == Admin {
			return Rights{}, fmt.Errorf("the role %s is about the whole cluster, and can't be limited to topologies", Admin)
		}
		if includes[word] == nil {
			return Rights{}, fmt.Errorf("there is no verb %q, but %v", word, Verbs)
		}
	}
	for _, name := range topologies {
		if name == "" || strings.ContainsAny(strings.TrimSuffix(name, "*"), `*/\:.`) || strings.ContainsFunc(name, unicode.IsControl) {
			return Rights{}, fmt.Errorf("%q matches no topology: expected a name, a prefix followed by *, or * alone", name)
		}
	}
	return Rights{grants: []grant{{slices.Clone(verbs), slices.Clone(topologies)}}}, nil
}

// Parse reads roles and grants, separated by semicolons, such as read;call,views:shop-*,billing. Names of topologies are escaped as in
// the path of a URL.
func Parse(text string) (all Rights, err error) {
	for part := range strings.SplitSeq(text, ";") {
		one := Rights{Role: part}
		if verbs, names, limited := strings.Cut(part, ":"); limited {
			topologies := strings.Split(names, ",")
			for i := range topologies {
				if topologies[i], err = url.PathUnescape(topologies[i]); err != nil {
					return Rights{}, fmt.Errorf("%w: write %% in a name as %%25", err)
				}
			}
			if one, err = Grant(strings.Split(verbs, ","), topologies); err != nil {
				return Rights{}, err
			}
		} else if !slices.Contains(roles, part) {
			return Rights{}, fmt.Errorf("%q is neither a role (read, operate, admin) nor verbs with topologies, such as call,views:shop-*", part)
		}
		all = all.With(one)
	}
	return all, nil
}

// String returns the text that Parse reads, which has no spaces. It is "" for the zero value.
func (r Rights) String() string {
	var parts []string
	if r.Role != "" {
		parts = append(parts, r.Role)
	}
	for _, g := range r.grants {
		names := make([]string, len(g.topologies))
		for i, name := range g.topologies {
			names[i] = strings.ReplaceAll(url.PathEscape(name), "%2A", "*")
		}
		parts = append(parts, strings.Join(g.words, ",")+":"+strings.Join(names, ","))
	}
	return strings.Join(parts, ";")
}

// With returns the union of two sets of rights.
func (r Rights) With(more Rights) Rights {
	if !r.Has(more.Role) && more.Role != "" {
		r.Role = more.Role
	}
	r.grants = slices.Concat(r.grants, more.grants)
	return r
}

// Has reports whether the Role includes another one. No Role includes an unknown one.
func (r Rights) Has(role string) bool {
	return slices.Contains(roles, role) && slices.Index(roles, r.Role) >= slices.Index(roles, role)
}

// Limited reports whether the Role alone does not describe the rights.
func (r Rights) Limited() bool { return r.Role == "" || len(r.grants) > 0 && !r.Has(Operate) }

// May reports whether a verb is allowed on the topology with a name. For the name "" it reports whether it is allowed on all topologies by the Role.
func (r Rights) May(v Verb, topology string) bool {
	return r.any(v, func(pattern string) bool {
		prefix, open := strings.CutSuffix(pattern, "*")
		return topology != "" && (pattern == topology || open && strings.HasPrefix(topology, prefix))
	})
}

// MaySome reports whether a verb is allowed on any topology.
func (r Rights) MaySome(v Verb) bool { return r.any(v, func(string) bool { return true }) }

func (r Rights) any(v Verb, matches func(pattern string) bool) bool {
	allows := func(word string) bool {
		return slices.Contains(includes[word], v) && (v != State || word != Read || !r.ReadExcludesState)
	}
	return r.Role == Admin || allows(r.Role) || slices.ContainsFunc(r.grants, func(g grant) bool {
		return slices.ContainsFunc(g.words, allows) && slices.ContainsFunc(g.topologies, matches)
	})
}
