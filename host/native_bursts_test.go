package host_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gstorm/gstorm"
)

// On the virtual clock every call that does not block is quick, so these spouts are in a burst after some hundred calls.

// A spout may block in a call until the tuples of its earlier calls are handled.
func TestTuplesOfABurstDoNotWaitForACallThatBlocks(t *testing.T) {
	for _, tuples := range []int{1, 300, 1001, 1031} {
		for _, tracked := range []bool{false, true} {
			t.Run(fmt.Sprint(tuples, tracked), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					sent, got, all := 0, 0, make(chan struct{})
					b := gstorm.NewBuilder("burst")
					b.SpoutFunc("numbers", func(_ context.Context, out *gstorm.SpoutCollector) error {
						if sent++; sent <= tuples && tracked {
							out.EmitID(sent, "", sent)
						} else if sent <= tuples {
							out.Emit(sent)
						} else {
							select {
							case <-all:
							case <-time.After(2*time.Millisecond + time.Microsecond):
								t.Errorf("the last of %d tuples is still waiting", tuples)
							}
							return gstorm.ErrFinished
						}
						return nil
					}).Output("default", "n")
					b.BoltFunc("sink", func(_ context.Context, tuple *gstorm.Tuple, _ *gstorm.Collector) error {
						if got++; tuple.Values[0] != got {
							t.Errorf("tuple %d is %v", got, tuple.Values)
						}
						if got == tuples {
							close(all)
						}
						return nil
					}).From("numbers", "", gstorm.Shuffle)
					run(t, b)
				})
			})
		}
	}
}

// A tree begins when its tuple is emitted, also if the call has waited for it longer than the timeout.
func TestATreeAfterABurstHasItsWholeTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const quick = 1001
		sent := 0
		b := gstorm.NewBuilder("burst").Set(gstorm.TopologyMessageTimeout, 10)
		b.SpoutFunc("numbers", func(_ context.Context, out *gstorm.SpoutCollector) error {
			if sent++; sent > quick+1 {
				return gstorm.ErrFinished
			} else if sent == 1 || sent > quick { // the first wait moves the clock away from 0, which is no time
				<-time.After(time.Minute)
			}
			out.EmitID(sent, "", sent)
			return nil
		}).Output("default", "n")
		b.BoltFunc("sink", func(_ context.Context, tuple *gstorm.Tuple, _ *gstorm.Collector) error {
			if tuple.Values[0] == quick+1 {
				<-time.After(5 * time.Second)
			}
			return nil
		}).From("numbers", "", gstorm.Shuffle)
		if s := run(t, b); s.Trees.Acked != quick+1 {
			t.Errorf("%+v", s.Trees)
		}
	})
}

// A full queue holds back a burst as it does single calls.
func TestABurstWaitsForASlowBolt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const tuples, room = 5000, 500
		sent, got := make(chan int, tuples), 0
		b := gstorm.NewBuilder("burst")
		n := 0
		b.SpoutFunc("numbers", func(_ context.Context, out *gstorm.SpoutCollector) error {
			if n++; n > tuples {
				return gstorm.ErrFinished
			}
			out.Emit(n)
			sent <- n
			return nil
		}).Output("default", "n")
		b.BoltFunc("sink", func(context.Context, *gstorm.Tuple, *gstorm.Collector) error {
			if got++; got%100 == 0 {
				<-time.After(time.Second)
			}
			if ahead := len(sent) - got; ahead > room+3*128 { // a batch each at the spout, above the limit, and at the bolt
				t.Errorf("the spout is %d tuples ahead", ahead)
			}
			return nil
		}).From("numbers", "", gstorm.Shuffle).Set(gstorm.TopologyReceiveBuffer, room)
		if run(t, b); got != tuples {
			t.Errorf("%d tuples", got)
		}
	})
}
