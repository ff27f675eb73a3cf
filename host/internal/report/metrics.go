package report

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/gstorm/gstorm/internal/observe/stats"
)

// Metrics keeps the last value of each metric that a component has reported, or the sum for metrics that count, by task. Metrics
// need no registration.
type Metrics struct {
	mu   sync.Mutex // guards last
	last map[metricKey]json.RawMessage
}

type metricKey struct {
	component string
	task      int
	name      string
}

// set stores a reported value. With adds, a number is added to the previous one.
func (m *Metrics) set(key metricKey, params []byte, adds bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.last == nil {
		m.last = map[metricKey]json.RawMessage{}
	}
	if params == nil {
		params = []byte("null")
	}
	if adds {
		params = sum(m.last[key], params)
	}
	m.last[key] = bytes.Clone(params) // params is in the reader's memory
}

// sum returns the JSON text of the sum of two numbers. If one of them is no number, it returns more.
func sum(before, more []byte) []byte {
	var a, b json.Number
	if before == nil || json.Unmarshal(before, &a) != nil || json.Unmarshal(more, &b) != nil || a == "" || b == "" || more[0] == '"' {
		return more
	}
	m, errM := a.Int64()
	n, errN := b.Int64()
	if errM == nil && errN == nil {
		return strconv.AppendInt(nil, m+n, 10)
	}
	x, errX := a.Float64()
	y, errY := b.Float64()
	text, err := json.Marshal(x + y)
	if errors.Join(errX, errY, err) != nil {
		return more
	}
	return text
}

// List returns all metrics by component, task and name.
func (m *Metrics) List() []stats.Metric {
	m.mu.Lock()
	defer m.mu.Unlock()
	var list []stats.Metric
	for key, value := range m.last {
		list = append(list, stats.Metric{Component: key.component, Task: key.task, Name: key.name, Value: value})
	}
	slices.SortFunc(list, func(a, b stats.Metric) int {
		return cmp.Or(strings.Compare(a.Component, b.Component), a.Task-b.Task, strings.Compare(a.Name, b.Name))
	})
	return list
}
