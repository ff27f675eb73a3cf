package develop

import (
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/gstorm/gstorm/cmd/internal/cli/command"
	"github.com/gstorm/gstorm/cmd/internal/cli/terminal"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

const (
	// barWidth is the number of cells of the progress bar.
	barWidth = 30
	// progressLineEvery is the time between two lines about the progress where there is no terminal.
	progressLineEvery = 10 * time.Second
)

// verifyProgress writes the log and the progress of verify to stderr. On a terminal the progress is a bar below the log.
type verifyProgress struct {
	env        *command.Env
	isTerminal bool

	mu      sync.Mutex // guards all below, and stderr
	hasBar  bool
	shownAt time.Time
}

// Write takes whole lines of the log.
func (p *verifyProgress) Write(lines []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.removeBar()
	return p.env.Stderr.Write(lines)
}

func (p *verifyProgress) announce(called []*plan.Component) {
	var names []string
	for _, c := range called {
		names = append(names, fmt.Sprintf("%s (%s)", c.ID, c.At))
	}
	_, _ = fmt.Fprintln(p, terminal.Escape("gstorm: verify calls your code again for all history, with its side effects: "+strings.Join(names, ", ")))
}

func (p *verifyProgress) show(r stats.Rebuild) {
	p.mu.Lock()
	defer p.mu.Unlock()
	text := stats.Quantity(int(r.Replayed), "tuple") + " read"
	if r.Fraction >= 0 {
		text = fmt.Sprintf("%d %%, %s", int(100*r.Fraction), text)
	}
	if r.Phase != stats.RebuildPhases[plan.Replaying] {
		text += ", comparing"
	}
	if p.isTerminal {
		done := int(barWidth * min(max(r.Fraction, 0), 1))
		_, _ = fmt.Fprintf(p.env.Stderr, "\r[%s%s] %s\x1b[K", strings.Repeat("#", done), strings.Repeat(".", barWidth-done), text)
		p.hasBar = true
	} else if time.Since(p.shownAt) >= progressLineEvery {
		_, _ = fmt.Fprintln(p.env.Stderr, "gstorm: "+text)
		p.shownAt = time.Now()
	}
}

func (p *verifyProgress) clear() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.removeBar()
}

func (p *verifyProgress) removeBar() {
	if p.hasBar {
		_, _ = fmt.Fprint(p.env.Stderr, "\r\x1b[K")
		p.hasBar = false
	}
}
