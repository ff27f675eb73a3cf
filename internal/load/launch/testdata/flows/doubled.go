package main

import (
	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/plugin"
)

func main() {
	b := gstorm.NewBuilder("numbers")
	large := b.BuiltinSpout("numbers", "generate", map[string]any{"count": 5}).Flow().Filter(func(t *gstorm.Tuple) (bool, error) {
		n, err := t.Int("n")
		return n > 2, err
	})
	large.Each(func(t *gstorm.Tuple) (gstorm.Values, error) {
		n, err := t.Int("n")
		return gstorm.Values{n * 2}, err
	}, "twice")
	plugin.Main(b.Topology())
}
