package report

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/gstorm/gstorm/internal/observe/stats"
)

// Unanswered counts the tuples of trees that components had not answered when they ended.
type Unanswered struct {
	mu          sync.Mutex     // guards byComponent
	byComponent map[string]int // number of tuples
}

// Add counts tuples of a component.
func (u *Unanswered) Add(component string, tuples int) {
	if tuples == 0 {
		return
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.byComponent == nil {
		u.byComponent = map[string]int{}
	}
	u.byComponent[component] += tuples
}

// String returns the counts as a sentence; "" if there are none.
func (u *Unanswered) String() string {
	u.mu.Lock()
	defer u.mu.Unlock()
	var parts []string
	for component, tuples := range u.byComponent {
		parts = append(parts, fmt.Sprintf("%s never answered %s", component, stats.Quantity(tuples, "tuple")))
	}
	slices.Sort(parts)
	return strings.Join(parts, ", ")
}
