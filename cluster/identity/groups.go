package identity

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/service/rights"
	"github.com/gstorm/gstorm/internal/sys/textfile"
)

// Groups are the rights of an identity provider's groups, from a file. Its methods may be called from any goroutine. Changes of the file take
// effect at the next call.
type Groups struct{ all *watched[[]group] }

type group struct {
	name   string
	rights rights.Rights
}

// OpenGroups reads a file in which each line has the name of a group, which may contain spaces, and then its rights as one word. A group may
// have several lines. Empty lines and lines that begin with # are ignored.
func OpenGroups(path string, log *slog.Logger) (*Groups, error) {
	all, err := watch(log, func() ([]group, error) { return readGroups(path) }, path)
	if err != nil {
		return nil, err
	}
	return &Groups{all}, nil
}

func readGroups(path string) (all []group, err error) {
	text, err := textfile.Read(path)
	if err != nil {
		return nil, fmt.Errorf("the groups: %w", err)
	}
	for i, line := range strings.Split(text, "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		space := strings.LastIndexAny(line, " \t")
		if space < 0 {
			return nil, fmt.Errorf("%s:%d: expected a group and its rights, such as: shop-team operate:shop-*", path, i+1)
		}
		g := group{name: strings.TrimSpace(line[:space])}
		if g.rights, err = rights.Parse(line[space+1:]); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", path, i+1, err)
		}
		// "team call:a views:b" would otherwise be the group "team call:a", which has no members.
		if words := strings.Fields(g.name); len(words) > 1 && strings.Contains(words[len(words)-1], ":") {
			if _, err := rights.Parse(strings.TrimRight(words[len(words)-1], ",;")); err == nil {
				return nil, fmt.Errorf("%s:%d: rights have no spaces: separate them by ; alone, or use several lines", path, i+1)
			}
		}
		all = append(all, g)
	}
	return all, nil
}

// Rights returns those of a person's groups that have rights, and the union of these in the form of Token.Rights.
func (g *Groups) Rights(groups []string) (known []string, union string) {
	var all rights.Rights
	for _, one := range g.all.get() {
		if slices.Contains(groups, one.name) {
			known, all = append(known, one.name), all.With(one.rights)
		}
	}
	slices.Sort(known)
	return slices.Compact(known), all.String()
}
