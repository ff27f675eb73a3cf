package background_test

import (
	"context"
	"testing"

	"github.com/gstorm/gstorm/internal/gosdk/background"
)

func TestWorkIsWaitedForOrNamed(t *testing.T) {
	failures := make(chan error, 1)
	g := background.New(t.Context(), func(err error) { failures <- err })
	<-g.Idle() // no work was started
	finish := make(chan struct{})
	for range 2 {
		g.Go("upload", func(context.Context) { <-finish })
	}
	g.Go("index", func(context.Context) { panic("on purpose") })
	if err := <-failures; err == nil {
		t.Error("nobody hears of a panic")
	}
	idle := g.Idle()
	select {
	case <-idle:
		t.Error("it counts as idle while there is work")
	default:
	}
	close(finish)
	<-idle
	if names := g.Names(); names != "" {
		t.Errorf("%s is still under way", names)
	}

	cut := make(chan struct{})
	for range 2 {
		g.Go("upload", func(ctx context.Context) { <-ctx.Done(); <-cut })
	}
	lost, err := g.Cut()
	if lost != 2 || err == nil || err.Error() != "cut off at the end: upload (2)" {
		t.Errorf("%d, %v", lost, err)
	}
	close(cut)
	<-g.Idle()
	if lost, err := g.Cut(); lost != 0 || err != nil {
		t.Errorf("%d, %v", lost, err)
	}
}
