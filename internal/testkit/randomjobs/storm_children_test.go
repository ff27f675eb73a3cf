package randomjobs

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/host/child"
	"github.com/gstorm/gstorm/host/hosttest"
	"github.com/gstorm/gstorm/multilang"
)

// oldStarter starts the processes of an oldJob in one worker.
type oldStarter struct {
	hosttest.Starter
	job     *oldJob
	running sync.WaitGroup
}

func (j *oldJob) starter() *oldStarter { return &oldStarter{job: j} }

func (s *oldStarter) Start(ctx context.Context, spec child.Spec) (host.Process, error) {
	inner, err := s.Starter.Start(ctx, spec)
	if err != nil {
		return nil, err
	}
	p := &oldProcess{Process: inner.(*hosttest.Process), job: s.job, more: make(chan struct{}, 1), library: "gstorm"}
	program, features := p.spout, `"finished","fail","storm","serial"`
	if i := slices.IndexFunc(s.job.Bolts, func(b *oldBolt) bool { return b.ID == spec.Component }); i >= 0 {
		p.library, program = s.job.Bolts[i].Library, func() { p.bolt(s.job.Bolts[i]) }
		if s.job.Bolts[i].Acks != "never" {
			features += `,"manual_ack"`
		}
	}
	if p.library == "gstorm" {
		p.agreed = spec.Handshake.Extension.Agree([]byte(`{"v":1,"features":[` + features + `]}`))
	}
	s.running.Go(program)
	return p, nil
}

func (s *oldStarter) Close() error {
	defer s.running.Wait()
	return s.Starter.Close()
}

// oldProcess is a child in memory that handles its input in order, in a goroutine.
type oldProcess struct {
	*hosttest.Process
	job     *oldJob
	library string
	agreed  *multilang.Extension

	mu    sync.Mutex
	input []string
	more  chan struct{}
}

func (p *oldProcess) Extension() *multilang.Extension { return p.agreed }
func (p *oldProcess) TryWrite(frames []byte) bool     { return p.Write(frames) == nil }
func (p *oldProcess) CloseInput() error               { return p.Write([]byte(`{"command":"close"}`)) }

func (p *oldProcess) Usage() child.Usage {
	if p.library == "threaded" {
		return child.Usage{Threads: 7}
	}
	return child.Usage{Threads: 1}
}

func (p *oldProcess) Write(frames []byte) error {
	if p.Death() != nil {
		return child.ErrGone
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.input = append(p.input, strings.Split(strings.TrimSuffix(string(frames), "\nend\n"), "\nend\n")...)
	if len(p.more) == 0 {
		p.more <- struct{}{}
	}
	return nil
}

type frame struct {
	Command, Stream string
	ID              json.RawMessage
	Tuple           []int
}

// frames yields the input until the process ends.
func (p *oldProcess) frames(yield func(frame) bool) {
	for {
		select {
		case <-p.more:
		case <-p.Done():
			return
		}
		p.mu.Lock()
		texts := p.input
		p.input = nil
		p.mu.Unlock()
		for _, text := range texts {
			var f frame
			if err := json.Unmarshal([]byte(text), &f); err != nil {
				panic(text)
			}
			if p.Death() != nil || !yield(f) {
				return
			}
			if f.Command == "close" {
				_ = p.Process.CloseInput()
			}
		}
	}
}

func (p *oldProcess) sayf(format string, args ...any) { p.Say(fmt.Sprintf(format, args...)) }

// spout reads the job's queue, to which its unacked messages return when it ends.
func (p *oldProcess) spout() {
	j, unacked := p.job, map[string]int{}
	defer func() {
		for _, row := range unacked {
			j.requeue(row)
		}
	}()
	for f := range p.frames {
		switch f.Command {
		case "close":
			continue
		case "next":
			if row := j.take(); row == 0 {
				p.Say(`{"command":"finished"}`)
			} else if j.Source == "reliable" {
				unacked[fmt.Sprint(row)] = row
				p.sayf(`{"command":"emit","id":%d,"tuple":[%[1]d],"need_task_ids":false}`, row)
			} else {
				p.sayf(`{"command":"emit","tuple":[%d],"need_task_ids":false}`, row)
			}
		case "ack", "fail":
			row := unacked[string(f.ID)]
			delete(unacked, string(f.ID))
			j.told(row, f.Command)
		}
		p.Say(`{"command":"sync"}`)
	}
}

// bolt passes its rows on, by its habits.
func (p *oldProcess) bolt(b *oldBolt) {
	var batch []frame
	emit := func(f frame) {
		p.job.writes(b, f.Tuple[0])
		if b.Anchors {
			p.sayf(`{"command":"emit","anchors":[%s],"tuple":%v,"need_task_ids":false}`, f.ID, f.Tuple)
		} else {
			p.sayf(`{"command":"emit","tuple":%v,"need_task_ids":false}`, f.Tuple)
		}
	}
	flush := func() {
		for _, f := range batch {
			if b.Buffers {
				emit(f)
			}
			if b.Acks != "at once" {
				p.sayf(`{"command":"ack","id":%s}`, f.ID)
			}
		}
		batch = nil
	}
	defer func() { p.job.forgets(b, batch, p.Death().Phase == child.PhaseRun) }()
	for f := range p.frames {
		switch {
		case f.Stream == "__heartbeat" && b.Library == "gstorm":
			p.Say(`{"command":"sync","idle":true}`)
		case f.Stream == "__heartbeat":
			p.Say(`{"command":"sync"}`)
		case f.Command == "close" && b.Size == 7 && b.Fault != "" && b.Buffers && p.job.run.stopped.Load(): // its last write fails
			for _, kept := range batch {
				p.misbehave(strings.Replace(b.Fault, "hangs", "fails", 1), kept)
			}
		case f.Stream == "__tick", f.Command == "close" && b.flushesAtClose(p.job.run.stopped.Load()):
			flush()
		case f.Tuple == nil:
		case p.job.strikes(b, f.Tuple[0]):
			p.misbehave(b.Fault, f)
		default:
			if time.Sleep(b.Takes); !b.Buffers { // of the virtual clock
				emit(f)
			}
			if b.Acks == "at once" {
				p.sayf(`{"command":"ack","id":%s}`, f.ID)
			}
			if b.Buffers || b.Tick > 0 || b.Size > 0 {
				if batch = append(batch, f); len(batch) == b.Size {
					flush()
				}
			}
		}
	}
}

func (p *oldProcess) misbehave(fault string, f frame) {
	if strings.HasPrefix(fault, "fails") {
		p.sayf(`{"command":"fail","id":%s}`, f.ID)
	}
	if strings.HasSuffix(fault, "exits") {
		p.Die(child.Death{ExitCode: 1})
	}
	if fault == "hangs" {
		<-p.Done()
	}
}
