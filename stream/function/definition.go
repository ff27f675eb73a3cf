// Package function has the built-in components of functions: the spout that takes calls, and the bolt that answers them.
package function

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
)

// Definitions returns the components of the package.
func Definitions() []catalog.Definition {
	return []catalog.Definition{callsDefinition(), returnDefinition()}
}

func callsDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "drpc", Kind: gstorm.SpoutKind, Doc: "takes the calls of a [function](docs/guides/functions.md) and emits each as a tuple",
		Details: "`POST /drpc/FUNCTION` with the fields as a JSON object calls the function, and so do Storm's `GET /drpc/FUNCTION/ARGUMENTS` and `gstorm call`. The answer has all tuples that reach `return` because of the call.",
		Options: []catalog.Option{
			{Name: "function", Type: catalog.Text, Required: true, Doc: "name by which it is called"},
			{Name: "fields", Type: catalog.Texts, Default: "args", Doc: "names of the arguments"},
			{Name: "id", Type: catalog.Text, Doc: "name of a field before these, with a unique id of the call, as in Storm's `LinearDRPCTopologyBuilder`"},
			{Name: "return_info", Type: catalog.Text, Doc: "name of a field after these, which Storm's bolts pass on to `ReturnResults`. The answer is then the first value of the first tuple"},
			{Name: "timeout", Type: catalog.Seconds, Default: 10, Doc: "timeout of a call"},
			{Name: "pending", Type: catalog.Integer, Default: 128, Least: 1, Doc: "how many calls each task handles at a time; further ones are refused"},
			{Name: "max_bytes", Type: catalog.Size, Default: "10MB", Least: 1, Doc: "maximum length of an answer"},
		},
		Streams: []catalog.Stream{{Name: "default", Fields: "that of `id`, those of `fields`, that of `return_info`", Doc: "each call"}},
		Promise: "Each call is answered once. Its tuples are never replayed: if one fails, the caller gets the error.",
		Example: "{function: reach, fields: [url]}",
		Make: func(v catalog.Values, _ []gstorm.Fields) (catalog.Made, error) {
			f := gstorm.Function{
				Name: v.Text("function"), Fields: v.Texts("fields"), Numbered: v.Text("id"), ReturnInfo: v.Text("return_info"), Timeout: v.Duration("timeout"), Pending: v.Int("pending"), MaxBytes: v.Int("max_bytes"),
			}
			if f.Name == "" || strings.ContainsAny(f.Name, "/ \t\r\n") {
				return catalog.Made{}, fmt.Errorf("option function is %q: a name without spaces and slashes is expected", f.Name)
			}
			if f.Timeout <= 0 {
				return catalog.Made{}, errors.New("option timeout must be more than 0")
			}
			fields := f.Fields
			if f.Numbered != "" {
				fields = append(gstorm.Fields{f.Numbered}, fields...)
			}
			if f.ReturnInfo != "" {
				fields = append(slices.Clip(fields), f.ReturnInfo)
			}
			outline := catalog.OnDefault(fields...)
			outline.Config = gstorm.Config{
				gstorm.FunctionName: f.Name,
				// the tree of a call must not time out before the call
				gstorm.TopologyMessageTimeout: int(math.Ceil(f.Timeout.Seconds())) + 5,
			}
			return catalog.Made{Outline: outline, NewSpout: func() gstorm.Spout {
				own := f
				return &own
			}}, nil
		},
	}
}

func returnDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "return", Kind: gstorm.BoltKind, Doc: "adds each tuple to the response of the call from which it derives",
		Details: "The tuples must derive from a `drpc` spout, and every bolt in between must anchor them.",
		Promise: "The response is sent when the call's tuple tree is complete.",
		Example: "{}",
		Make: func(catalog.Values, []gstorm.Fields) (catalog.Made, error) {
			return catalog.Made{NewBolt: func() gstorm.Bolt { return answers{} }}, nil
		},
	}
}

// answers adds tuples to the answers of their calls.
type answers struct{ catalog.NoTicks }

// Execute implements gstorm.Bolt.
func (answers) Execute(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	return out.Answer(t)
}
