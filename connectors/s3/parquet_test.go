package s3

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/internal/testkit/cases"
)

func parquetSpout(t *testing.T, url, bucket string) gstorm.Spout {
	return connectortest.NewSpout(t, spoutDefinition(), login(map[string]any{"url": url, "bucket": bucket, "format": "parquet", "fields": []string{"value"}, "stop_at_end": true, "group": url}))
}

func parquetSink(t *testing.T, url, bucket string) gstorm.Bolt {
	return connectortest.NewBolt(t, boltDefinition(), login(map[string]any{"url": url, "bucket": bucket, "prefix": "t/", "format": "parquet", "columns": "value STRING", "max_bytes": 1}))
}

// readParquet returns what a spout emits until it finishes. It calls each before each call of the spout.
func readParquet(t *testing.T, spout gstorm.Spout, each func()) (texts []string, lost []error) {
	p := connectortest.Positions{}
	err := p.Open(t, spout, 0, 1)
	var r connectortest.Recorder
	for err == nil {
		each()
		err = spout.Next(t.Context(), gstorm.NewSpoutCollector(&r))
	}
	if !errors.Is(err, gstorm.ErrFinished) {
		t.Fatal(err)
	}
	for _, e := range r.Emitted() {
		texts = append(texts, e.Values[0].(string))
	}
	connectortest.Close(t, spout)
	return texts, r.Losses()
}

func writeParquet(t *testing.T, url, bucket string, number uint64, texts ...string) {
	sink := parquetSink(t, url, bucket)
	connectortest.Open(t, sink)
	var tuples []*gstorm.Tuple
	for _, text := range texts {
		tuples = append(tuples, connectortest.Tuple(gstorm.Fields{"value"}, text))
	}
	if err := sink.(gstorm.Writer).Write(t.Context(), gstorm.Commit{Writer: "w", Number: number}, tuples, nil); err != nil {
		t.Fatal(err)
	}
}

func TestParquetSpoutByTheKit(t *testing.T) {
	s, backend := service(t)
	connectortest.Spout(t, connectortest.SpoutKit{
		New: func(t *testing.T) gstorm.Spout {
			if backend.CreateBucket(name(t)) == nil {
				writeParquet(t, s.URL, name(t), 1, "a", "b")
				writeParquet(t, s.URL, name(t), 2, "c", "d")
				put(t, s.URL, name(t), "t/_SUCCESS", []byte("done"))
			}
			return parquetSpout(t, s.URL, name(t))
		},
		Want:    connectortest.Default([]any{"a"}, []any{"b"}, []any{"c"}, []any{"d"}),
		Resumes: true, Alone: true,
	})
}

func TestParquetSinkByTheKit(t *testing.T) {
	cases.Heavy(t)
	s, backend := service(t)
	connectortest.Sink(t, func(t *testing.T) connectortest.Target {
		if err := backend.CreateBucket(name(t)); err != nil {
			t.Fatal(err)
		}
		proxy := connectortest.NewProxy(t, strings.TrimPrefix(s.URL, "http://"))
		return connectortest.Target{
			New: func() gstorm.Bolt { return parquetSink(t, "http://"+proxy.Address, name(t)) },
			Read: func() []string {
				texts, _ := readParquet(t, parquetSpout(t, s.URL, name(t)), func() {})
				return texts
			},
			Refuses:  func(text string) bool { return strings.ToValidUTF8(text, "") != text },
			Break:    func() func() { return proxy.Cut() },
			CutAfter: proxy.CutAfter,
		}
	})
}

// A connection that ends within an object is no damage of it, and a truncated object stops no others.
func TestParquetThroughOutages(t *testing.T) {
	cases.Heavy(t)
	s, backend := service(t)
	if err := backend.CreateBucket("lake"); err != nil {
		t.Fatal(err)
	}
	var want []string
	for r := rand.New(rand.NewPCG(1, 1)); len(want) < 30_000; {
		want = append(want, fmt.Sprintf("%x%x%x", r.Uint64(), r.Uint64(), r.Uint64()))
	}
	put(t, s.URL, "lake", "t/a.parquet", []byte("PAR1 and no more"))
	writeParquet(t, s.URL, "lake", 1, want...)
	for _, pieces := range []int{9, 14, 20, 30} {
		proxy := connectortest.NewProxy(t, strings.TrimPrefix(s.URL, "http://"))
		cut := make(chan struct{}, 1)
		mend := proxy.CutAfter(pieces, func() { cut <- struct{}{} })
		got, lost := readParquet(t, parquetSpout(t, "http://"+proxy.Address, "lake"), func() {
			select {
			case <-cut:
				mend()
			default:
			}
		})
		if !slices.Equal(got, want) || len(lost) != 1 || !strings.Contains(lost[0].Error(), "truncated") {
			t.Errorf("with a cut after %d pieces there are %d rows, and the losses %v", pieces, len(got), lost)
		}
	}
}
