package liveness

import (
	"context"
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// reads runs a read whose byte arrives after an hour, and returns its error and its duration.
func reads(t *testing.T, idle time.Duration, isWorking Probe) (took time.Duration, err error) {
	synctest.Test(t, func(*testing.T) {
		client, server := net.Pipe()
		c := Watch(client, isWorking)
		defer func() { _ = c.Close() }()
		time.Sleep(idle) // on the virtual clock of synctest, so it takes no time
		answer := time.AfterFunc(time.Hour, func() { _, _ = server.Write([]byte{1}) })
		defer answer.Stop()
		began := time.Now()
		_, err = c.Read(make([]byte, 1))
		took = time.Since(began)
	})
	return took, err
}

func TestAReadWaitsForAServerThatIsWorking(t *testing.T) {
	if took, err := reads(t, 0, func(context.Context, uint32) bool { return true }); err != nil || took != time.Hour {
		t.Errorf("%v after %v", err, took)
	}
}

func TestAReadEndsIfTheServerDoesNotAnswerTheProbe(t *testing.T) {
	const idle = 24*time.Hour + lookEvery/2 // no silence counts while nobody waits
	took, err := reads(t, idle, func(ctx context.Context, _ uint32) bool {
		<-ctx.Done()
		return false
	})
	if !errors.Is(err, ErrSilent) || (took-SilenceLimit-AnswerLimit).Abs() > lookEvery {
		t.Errorf("%v after %v", err, took)
	}
}
