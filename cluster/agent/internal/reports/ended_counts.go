package reports

import (
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/gstorm/gstorm/cluster/statistics"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/sys/replacefile"
)

// endedCounts are the sums of what the ended workers of this node have counted, by topology. They are kept in a file, because
// counters would otherwise decrease when the agent is restarted, and Prometheus would show jumps in their rates.
type endedCounts struct {
	file string
	log  *slog.Logger
	sums map[string]*stats.Snapshot // a snapshot in the map is never modified, because readers share it
}

func openEndedCounts(data string, log *slog.Logger) endedCounts {
	e := endedCounts{file: filepath.Join(data, "ended-counts.json"), log: log}
	text, err := os.ReadFile(e.file)
	if err == nil {
		err = json.Unmarshal(text, &e.sums)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Warn("the counts of workers that have ended can't be read; the metrics start without them", "error", err)
	}
	if err != nil || e.sums == nil { // the file may say null
		e.sums = map[string]*stats.Snapshot{}
	}
	return e
}

// retire adds the counts of a worker that has ended.
func (e *endedCounts) retire(topology string, s *stats.Snapshot) {
	sum := &stats.Snapshot{}
	if before := e.sums[topology]; before != nil {
		statistics.Retire(sum, before)
	}
	statistics.Retire(sum, s)
	e.sums[topology] = sum
	e.save()
}

// forget drops the counts of a topology that has ended.
func (e *endedCounts) forget(topology string) {
	if e.sums[topology] != nil {
		delete(e.sums, topology)
		e.save()
	}
}

func (e *endedCounts) save() {
	text, err := json.Marshal(e.sums)
	if err == nil {
		err = replacefile.Write(e.file, text)
	}
	if err != nil {
		e.log.Warn("the counts of workers that have ended can't be saved; the metrics lose them when the agent ends", "error", err)
	}
}

// expire retires workers that do not run and have not reported their counts for a while, and forgets topologies that have ended.
func (c *workerCounts) expire(now time.Time, runs func(WorkerKey) bool, over func(topology string) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for key, g := range c.given {
		if now.Sub(g.at) <= KeepCounts || runs(key) {
			continue
		}
		delete(c.given, key)
		if !over(key.Topology) {
			c.ended.retire(key.Topology, &g.stats.Stats)
		}
	}
	for topology := range c.ended.sums {
		if over(topology) {
			c.ended.forget(topology)
		}
	}
}
