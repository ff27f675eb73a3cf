package tableschema

import (
	"slices"
	"strings"
)

// Naming is a clause of a migration that gives a column its name.
type Naming struct {
	From string `json:"from,omitempty"` // "": the column is added
	To   string `json:"to"`
}

// Namings are those of a table in order, from its first rename on. The case of a name does not matter. Offsets store them.
type Namings []Naming

// With returns the namings with a later one, unless that changes no result of FormerNames. The receiver stays as it is.
func (n Namings) With(next Naming) Namings {
	isRename := next.From != "" && !strings.EqualFold(next.From, next.To)
	mayReuseName := next.From == "" && len(n) > 0
	if !isRename && !mayReuseName {
		return n
	}
	return append(slices.Clip(n), next)
}

// FormerNames returns the earlier names of a column, the latest first.
func (n Namings) FormerNames(column string) (names []string) {
	name := column
	for _, one := range slices.Backward(n) {
		if !strings.EqualFold(one.To, name) {
			continue
		}
		if name = one.From; name == "" {
			break
		}
		if !strings.EqualFold(name, column) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}
