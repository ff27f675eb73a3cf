package gotask

import (
	"encoding/json"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	sampleEvery  = 10 * time.Millisecond
	profileEvery = time.Second // at which samples are sent
)

// profile samples which lines of the component take its time, while gstorm asks for that. Without requests there is no goroutine for it.
type profile struct {
	send func(stacks []sampled)

	mu    sync.Mutex // guards all below
	until time.Time
	runs  bool
}

// sampled is a stack with the number of samples that had it. In JSON it is an array of both.
type sampled struct {
	frames []string // the outermost first
	count  int
}

// MarshalJSON implements json.Marshaler.
func (s sampled) MarshalJSON() ([]byte, error) { return json.Marshal([]any{s.frames, s.count}) }

// extend samples for some more seconds from now on.
func (p *profile) extend(seconds float64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.until = time.Now().Add(time.Duration(seconds * float64(time.Second)))
	if !p.runs {
		p.runs = true
		go p.run() // it ends by itself, and the process need not wait for it
	}
}

func (p *profile) run() {
	tick := time.NewTicker(sampleEvery)
	defer tick.Stop()
	stacks, sent := map[string]*sampled{}, time.Now()
	for now := range tick.C {
		for _, frames := range userStacks() {
			key := strings.Join(frames, "\n")
			if stacks[key] == nil {
				stacks[key] = &sampled{frames: frames}
			}
			stacks[key].count++
		}
		p.mu.Lock()
		over := now.After(p.until)
		p.runs = !over
		p.mu.Unlock()
		if over || now.Sub(sent) >= profileEvery {
			var list []sampled
			for _, s := range stacks {
				list = append(list, *s)
			}
			if len(list) > 0 {
				p.send(list)
			}
			stacks, sent = map[string]*sampled{}, now
		}
		if over {
			return
		}
	}
}

// userStacks returns the stacks of all goroutines that are in a call of the component: its own frames, and those of what it has called.
func userStacks() (list [][]string) {
	here, _ := os.Getwd() // "": names have the whole path
	records := make([]runtime.StackRecord, runtime.NumGoroutine()+16)
	n, ok := runtime.GoroutineProfile(records)
	if !ok {
		return nil // there are many new goroutines
	}
	for i := range records[:n] {
		var frames []string
		called := false
		for walk := runtime.CallersFrames(records[i].Stack()); ; {
			f, more := walk.Next()
			if strings.HasPrefix(f.Function, "github.com/gstorm/gstorm/internal/gosdk/gotask.(") {
				called = true
				break
			}
			if !strings.HasPrefix(f.Function, "runtime.") {
				frames = append(frames, nameFrame(&f, here))
			}
			if !more {
				break
			}
		}
		for len(frames) > 0 && strings.HasPrefix(frames[len(frames)-1], "github.com/gstorm/gstorm") {
			frames = frames[:len(frames)-1]
		}
		if called && len(frames) > 0 && isUser(frames[len(frames)-1]) {
			slices.Reverse(frames)
			list = append(list, frames)
		}
	}
	return list
}

// isUser reports whether a frame is code of the component, and not of the standard library, whose packages have no dot in their first part.
func isUser(frame string) bool {
	root, _, inFolder := strings.Cut(frame, "/")
	return strings.HasPrefix(frame, "main.") || inFolder && strings.Contains(root, ".") && !strings.Contains(root, "(")
}

// nameFrame returns function, file and line. here is the working directory.
func nameFrame(f *runtime.Frame, here string) string {
	return fmt.Sprintf("%s (%s:%d)", f.Function, strings.TrimPrefix(f.File, here+"/"), f.Line)
}
