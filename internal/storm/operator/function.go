package operator

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/internal/service/functions"
	"github.com/gstorm/gstorm/internal/sys/backoff"
)

const (
	// shortestPause and longestPause limit the time between two questions to a DRPC server that has no calls.
	shortestPause = 5 * time.Millisecond
	longestPause  = 50 * time.Millisecond
	// brokenPause is the time until a DRPC server is asked again that can't be reached.
	brokenPause = 2 * time.Second
)

// Spout returns the function that makes the tasks of a gstorm.Function.
func (s *Spec) Spout(component string, spout func() gstorm.Spout) func() gstorm.Spout {
	return func() gstorm.Spout {
		return &function{Function: spout().(*gstorm.Function), stages: s.Stages[component], open: map[int64]*request{}, came: make(chan request)}
	}
}

// function takes the calls of a function from Storm's DRPC servers.
type function struct {
	*gstorm.Function
	stages   int // how many stages a call has behind its tuple
	task     int
	last     int64
	open     map[int64]*request
	ended    []stage // what comes after these has to begin
	came     chan request
	leave    context.CancelFunc
	fetching sync.WaitGroup
	log      *slog.Logger
}

// request is a call as a DRPC server has it.
type request struct {
	of            *server
	id, arguments string
}

// stage is the message ID of the tuple that begins a part of a call, from 0.
type stage struct {
	call  int64
	stage int
}

// Open implements gstorm.Opener.
func (f *function) Open(ctx context.Context, task *gstorm.TaskContext) error {
	hosts, _, err := task.Config.Strings("drpc.servers")
	port, _, portErr := task.Config.Int("drpc.invocations.port")
	if err := errors.Join(err, portErr); err != nil {
		return err
	}
	if len(hosts) == 0 {
		return fmt.Errorf("function %q: the configuration of Storm names no DRPC servers (drpc.servers)", f.Name)
	}
	f.task, f.log, f.last = task.Task, task.Logger, acker.NewCall(task.Task, rand.Uint64()>>1)
	ctx, f.leave = context.WithCancel(ctx)
	for _, host := range hosts {
		s := &server{address: net.JoinHostPort(host, strconv.Itoa(port))}
		f.fetching.Go(func() { f.fetch(ctx, s) })
	}
	return nil
}

// fetch takes the calls of a server until ctx ends.
func (f *function) fetch(ctx context.Context, s *server) {
	defer s.close()
	pause := shortestPause
	for ctx.Err() == nil {
		id, arguments, err := s.fetch(ctx, f.Name)
		if id != "" {
			select {
			case f.came <- request{s, id, arguments}:
			case <-ctx.Done():
			}
			pause = shortestPause
			continue
		}
		if err != nil {
			f.log.Warn("no calls: " + err.Error())
			pause = brokenPause
		}
		_ = backoff.Sleep(ctx, pause) // the loop checks ctx
		pause = backoff.Policy{First: shortestPause, Max: longestPause}.Next(pause)
	}
}

// Close implements gstorm.Closer.
func (f *function) Close(context.Context, *gstorm.Collector) error {
	f.leave()
	f.fetching.Wait()
	return nil
}

// Next implements gstorm.Spout.
func (f *function) Next(ctx context.Context, out *gstorm.SpoutCollector) error {
	oldest := f.last + 1
	for number := range f.open {
		oldest = min(oldest, number)
	}
	for _, s := range f.ended {
		if c := f.open[s.call]; c != nil {
			out.EmitID(stage{s.call, s.stage + 1}, CallStream, s.call, s.stage+1, oldest, c.of.address, c.id, f.ReturnInfo != "")
		}
	}
	f.ended = f.ended[:0]
	for len(f.open) < f.Pending {
		select {
		case r := <-f.came:
			f.begin(ctx, r, out)
		default:
			return nil
		}
	}
	return nil
}

func (f *function) begin(ctx context.Context, r request, out *gstorm.SpoutCollector) {
	values, err := functions.ReadText([]byte(r.arguments), f.Fields)
	if err != nil {
		f.fail(ctx, r, err.Error())
		return
	}
	f.last = acker.NewCall(f.task, uint64(f.last)+1)
	f.open[f.last] = &r
	number := strconv.FormatInt(f.last, 36)
	if f.Numbered != "" {
		values = slices.Insert(values, 0, any(number))
	}
	if f.ReturnInfo != "" {
		values = append(values, fmt.Sprintf(`{"id":"%s","host":"","port":0}`, number))
	}
	out.EmitID(stage{f.last, 0}, "", append(values, f.last)...)
}

// Ack implements gstorm.Acknowledger.
func (f *function) Ack(id any) {
	if s := id.(stage); s.stage < f.stages {
		f.ended = append(f.ended, s)
	} else {
		delete(f.open, s.call)
	}
}

// Fail implements gstorm.Acknowledger.
func (f *function) Fail(id any) {
	s := id.(stage)
	if c := f.open[s.call]; c != nil {
		delete(f.open, s.call)
		f.fail(context.Background(), *c, "a component has failed, or took longer than "+gstorm.TopologyMessageTimeout+": see the errors of the topology")
	}
}

func (f *function) fail(ctx context.Context, r request, reason string) {
	if err := r.of.fail(ctx, r.id, reason); err != nil {
		f.log.Warn("a caller is not told of a failure: " + err.Error())
	}
}
