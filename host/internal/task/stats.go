package task

import (
	"fmt"
	"hash/crc32"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/hotkey"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/model/keys"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// Stats returns the task's counts without those of a spout's trees, and adds its emits and answers to the component's streams and
// edges.
func (t *Task) Stats(streams []stats.Stream, edges []stats.Edge) stats.Task {
	s := stats.Task{
		ID: t.ID, Component: t.Component.ID, Kind: string(t.Component.Kind), State: t.Status().String(),
		Restarts: t.Count.Restarts.Load(), Errors: t.Count.Errors.Load(), Lost: t.Count.Lost.Load(),
		Busy: t.Busy.Sum().Seconds(), Held: t.held.Sum().Seconds(), Limited: t.limited.Sum().Seconds(),
	}
	s.Latency, s.Spent = t.Count.Measured()
	s.Unstarted, s.TargetError = t.Readiness()
	if failure := t.broken.Load(); failure != nil {
		s.State, s.Failure = stats.Failed, *failure
	}
	pid, since, usage := t.Process.Current()
	s.PID, s.Since, s.CPU, s.Memory = pid, since, usage.CPU.Seconds(), usage.Memory
	for i := range streams {
		emitted, transferred := t.Out.Stream(streams[i].Stream).Counts()
		if t.Index == 0 && t.Component.IsLetterStream() {
			emitted += t.Env.streamed.Load()
		}
		streams[i].Emitted += emitted
		streams[i].Transferred += transferred
		s.Emitted += emitted
		s.Transferred += transferred
	}
	for i := range edges {
		executed, acked, failed := t.Inputs.All[i].Counts()
		edges[i].Executed += executed
		edges[i].Acked += acked
		edges[i].Failed += failed
		s.Executed += executed
		s.Acked += acked
		s.Failed += failed
	}
	if t.Queue != nil {
		s.Queue, s.QueueLimit = uint64(t.Queue.Len()), uint64(t.Settings.QueueTuples)
		s.InFlight = uint64(t.InFlight.Len())
	}
	return s
}

// Carried returns how many of the task's tuples the last checkpoint has.
func (t *Task) Carried() uint64 { return uint64(t.carried.Load()) }

// StreamsOf returns the streams that a component's emits are counted by, without counts: the declared ones, or the default stream
// if there are none.
func StreamsOf(c *plan.Component) (list []stats.Stream) {
	for _, id := range c.StreamIDs() {
		list = append(list, stats.Stream{Component: c.ID, Stream: id})
	}
	if len(list) == 0 {
		list = append(list, stats.Stream{Component: c.ID, Stream: gstorm.DefaultStream})
	}
	return list
}

const (
	// longestSample is how many bytes of a sampled key are kept.
	longestSample = 200
	// largeTuple is the size from which on a sampled tuple pauses the sampling, by a microsecond for each byte, because it is decoded.
	largeTuple = 4 << 10
)

// sampleKeys returns the function that samples the keys of a bolt's batches, or nil if no input has a fields grouping.
func (t *Task) sampleKeys() func(*transfer.Batch) {
	readers := map[[2]string]*keys.Reader{}
	for _, in := range t.Component.Inputs {
		if in.Grouping == gstorm.FieldsGrouping {
			readers[[2]string{in.From, in.StreamID()}] = &keys.Reader{Fields: in.Fields}
		}
	}
	if len(readers) == 0 {
		return nil
	}
	sampler := hotkey.New(t.Env.Seed + uint64(t.ID))
	t.hotKeys.Store(sampler)
	resume := int64(0)
	return func(b *transfer.Batch) {
		now := t.Env.Now()
		if now < resume {
			return
		}
		sampler.Offer(b.Len(), time.Duration(now)*time.Microsecond, func(i int) string {
			tuple := b.Peek(i)
			if size := len(tuple.JSON) + len(tuple.Packed); size >= largeTuple {
				resume = max(resume, now) + int64(size)
			}
			if tuple.Source == nil {
				return ""
			}
			r := readers[[2]string{tuple.Source.Component, tuple.Source.Stream}]
			if r == nil {
				return ""
			}
			key, _ := r.Read(&tuple) // there is no text after an error
			return shortened(key)
		})
	}
}

// SampleOwnKeys returns lockstep.Peers.Sample. It is called before the task runs.
func (t *Task) SampleOwnKeys() func(keys int, keyOf func(i int) string) {
	sampler := hotkey.New(t.Env.Seed + uint64(t.ID))
	t.hotKeys.Store(sampler)
	return func(keys int, keyOf func(i int) string) {
		sampler.Offer(keys, t.Env.Clock(), func(i int) string { return shortened([]byte(keyOf(i))) })
	}
}

func shortened(key []byte) string {
	if len(key) > longestSample {
		return fmt.Sprintf("%s… (CRC %08x)", stats.Beginning(key, longestSample), crc32.ChecksumIEEE(key)) // so that long keys stay distinct
	}
	return string(key)
}

// Vitals returns the task's vitals, without those of event time. Any goroutine may call it.
func (t *Task) Vitals() stats.TaskVitals {
	v := stats.TaskVitals{ID: t.ID, Resident: t.Memory.measured.Load().Resident()}
	if operators := t.operators.Load(); operators != nil {
		v.Operators = *operators
	}
	v.Charged, v.Private = t.Process.Footprint()
	if sampler := t.hotKeys.Load(); sampler != nil {
		v.Key, v.Hits, v.Samples = sampler.Top()
	}
	return v
}

// StateEntries returns how many values the declared states have. For a bolt in Go, only its own goroutine may call it.
func (t *Task) StateEntries() int {
	m := t.Memory
	if m.Table == nil {
		return 0
	}
	m.Mutex.Lock()
	defer m.Mutex.Unlock()
	if m.Timers != nil {
		return m.Table.Len() + m.Table.Unread() + m.Timers.table.Len()
	}
	return m.Table.Len() + m.Table.Unread()
}

// SetOperators publishes the figures of the task's operators, without secrets. Any goroutine may call it.
func (t *Task) SetOperators(operators []stats.Operator) {
	shown := make([]stats.Operator, len(operators))
	for i := range operators {
		shown[i] = operators[i].MapTexts(t.Hide)
	}
	t.operators.Store(&shown)
}
