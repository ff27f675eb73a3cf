package window

import (
	"encoding/json"
	"runtime"
	"strconv"
	"syscall"
	"testing"
	"time"
)

// BenchmarkTuples counts tuples by key. The event times of the tuples are a second apart. Besides the time per tuple it reports the CPU
// time, which depends less on other work of the machine, and the memory of the windows per key.
func BenchmarkTuples(b *testing.B) {
	const second, days = int64(1000), 24 * time.Hour
	for _, c := range []struct {
		name          string
		length, slide time.Duration // length 0: sessions with a gap of slide
		keys          int
		behind        int64 // every other tuple is this much older, in milliseconds
	}{
		{"minute/1000-keys", time.Minute, 0, 1000, 0},
		{"minute/1000-keys/a-day-behind", time.Minute, 0, 1000, 86_400 * second},
		{"100-days/1000-keys", 100 * days, 0, 1000, 0},
		{"100-days/1000000-keys", 100 * days, 0, 1_000_000, 0},
		{"day-each-day/100-keys", days, 0, 100, 0},
		{"day-each-hour/100-keys", days, time.Hour, 100, 0},
		{"day-each-minute/100-keys", days, time.Minute, 100, 0},
		{"sessions/1000-keys", 0, time.Minute, 1000, 0},
		{"sessions/1000000-keys", 0, time.Minute, 1_000_000, 0},
	} {
		b.Run(c.name, func(b *testing.B) {
			var w windows
			var err error
			if count := []Aggregate{{Kind: Count}}; c.length == 0 {
				w, err = NewSessions(c.slide, count)
			} else {
				w, err = NewSliding(Bounds{Length: c.length, Slide: c.slide}, count)
			}
			if err != nil {
				b.Fatal(err)
			}
			keys := make([]string, c.keys)
			for i := range keys {
				keys[i] = "key" + strconv.Itoa(i)
			}
			results, values := 0, []any{nil}
			heap, cpu := heapBytes(), cpuTime()
			for i := range b.N {
				at := int64(i) * second
				if i%2 == 1 {
					at -= c.behind
				}
				if inTime, err := w.Add(keys[i%c.keys], at, values); !inTime || err != nil {
					b.Fatal(inTime, err)
				}
				w.Advance(int64(i)*second-c.behind-second, func(*Closed) { results++ })
			}
			b.ReportMetric(float64(cpuTime()-cpu)/float64(b.N), "cpu-ns/tuple")
			b.ReportMetric(float64(results)/float64(b.N), "results/tuple")
			b.ReportMetric(float64(heapBytes()-heap)/float64(c.keys), "B/key")
			runtime.KeepAlive(w)
		})
	}
}

// BenchmarkSave saves windows of a million keys, of which some have changed. It reports the CPU time for each of these.
func BenchmarkSave(b *testing.B) {
	const keys, changed = 1_000_000, 10_000
	for _, c := range []struct {
		name string
		open func() (windows, error)
	}{
		{"hour", func() (windows, error) {
			return NewSliding(Bounds{Length: time.Hour}, []Aggregate{{Kind: Count}, {Kind: Sum}})
		}},
		{"hour-each-minute", func() (windows, error) {
			return NewSliding(Bounds{Length: time.Hour, Slide: time.Minute}, []Aggregate{{Kind: Count}, {Kind: Sum}})
		}},
		{"hour/tuples", func() (windows, error) {
			return NewSliding(Bounds{Length: time.Hour}, []Aggregate{{Kind: List}})
		}},
		{"sessions", func() (windows, error) { return NewSessions(time.Hour, []Aggregate{{Kind: Count}, {Kind: Sum}}) }},
		{"100-tuples", func() (windows, error) { return NewCounting(100, 0, []Aggregate{{Kind: Count}, {Kind: Sum}}) }},
	} {
		b.Run(c.name, func(b *testing.B) {
			w, err := c.open()
			if err != nil {
				b.Fatal(err)
			}
			names, n, values := make([]string, keys), 0, []any{json.Number("5"), json.Number("7")}
			add := func(key int) {
				n++
				if _, err := w.Add(names[key], int64(n/1000), values); err != nil {
					b.Fatal(err)
				}
			}
			for i := range names {
				names[i] = "key" + strconv.Itoa(i)
				add(i)
			}
			puts := 0
			save := func() {
				if err := w.save(&saver{grouped: true, put: func(string, json.RawMessage) { puts++ }}); err != nil {
					b.Fatal(err)
				}
			}
			save()
			puts = 0
			b.ResetTimer()
			var cpu time.Duration
			for i := range b.N {
				b.StopTimer()
				for j := range changed {
					add((i*changed + j*97) % keys)
				}
				b.StartTimer()
				before := cpuTime()
				save()
				cpu += cpuTime() - before
			}
			b.ReportMetric(float64(cpu)/float64(b.N*changed), "cpu-ns/change")
			b.ReportMetric(float64(puts)/float64(b.N*changed), "puts/change")
		})
	}
}

func cpuTime() time.Duration {
	var r syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &r); err != nil {
		panic(err)
	}
	return time.Duration(r.Utime.Nano() + r.Stime.Nano())
}

func heapBytes() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// BenchmarkSum adds numbers of each kind to the sums of 1,000 keys.
func BenchmarkSum(b *testing.B) {
	for _, c := range []struct {
		name  string
		value func(i int) any
	}{
		{"integers", func(i int) any { return i * 37 }},
		{"integers/json", func(i int) any { return json.Number(strconv.Itoa(i * 37)) }},
		{"cents", func(i int) any { return float64(i*37) / 100 }},
		{"cents/json", func(i int) any { return json.Number(strconv.FormatFloat(float64(i*37)/100, 'f', 2, 64)) }},
		{"17-digits", func(i int) any { return float64(i) / 7 }},
		{"17-digits/json", func(i int) any { return json.Number(strconv.FormatFloat(float64(i)/7, 'f', -1, 64)) }},
	} {
		b.Run(c.name, func(b *testing.B) {
			w, err := NewSliding(Bounds{Length: time.Hour}, []Aggregate{{Kind: Sum}})
			if err != nil {
				b.Fatal(err)
			}
			keys, values := make([]string, 1000), make([]any, 4099)
			for i := range keys {
				keys[i] = "key" + strconv.Itoa(i)
			}
			for i := range values {
				values[i] = c.value(i)
			}
			cpu := cpuTime()
			for i := range b.N {
				if _, err := w.Add(keys[i%len(keys)], 0, values[i%len(values):][:1]); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(cpuTime()-cpu)/float64(b.N), "cpu-ns/tuple")
		})
	}
}
