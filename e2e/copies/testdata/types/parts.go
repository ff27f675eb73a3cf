// The components of matrix.py in Go.
package main

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/plugin"
)

type row struct {
	ID    int32       `json:"id"`
	D     json.Number `json:"d" gstorm:"DECIMAL(38, 10)"`
	N     int64       `json:"n"`
	F     float64     `json:"f"`
	S     string      `json:"s"`
	B     []byte      `json:"b"`
	T     time.Time   `json:"t"`
	Day   string      `json:"day" gstorm:"DATE"`
	Clock string      `json:"clock" gstorm:"TIME"`
	OK    bool        `json:"ok"`
	List  []string    `json:"list" gstorm:"ARRAY<DECIMAL(10, 2)>"`
}

var fields = gstorm.Fields{"id", "d", "n", "f", "s", "b", "t", "day", "clock", "ok", "list"}

func native(field, text string) (any, error) {
	switch field {
	case "d", "n":
		return json.Number(text), nil
	case "f":
		return strconv.ParseFloat(text, 64)
	case "b":
		return hex.DecodeString(text)
	case "t":
		return time.Parse(time.RFC3339Nano, text)
	case "ok":
		return strconv.ParseBool(text)
	case "list":
		var list []string
		err := json.Unmarshal([]byte(text), &list)
		return list, err
	}
	return text, nil
}

func values(context.Context, *gstorm.TaskContext) iter.Seq2[gstorm.Values, error] {
	return func(yield func(gstorm.Values, error) bool) {
		var rows [][3]any
		text, err := os.ReadFile("values.json")
		if err = errors.Join(err, json.Unmarshal(text, &rows)); err != nil {
			yield(nil, err)
		}
		for _, r := range rows {
			tuple := make(gstorm.Values, len(fields))
			tuple[0] = r[0]
			if i := fields.Index(r[1].(string)); i > 0 {
				tuple[i], err = native(fields[i], r[2].(string))
			}
			if !yield(tuple, err) {
				return
			}
		}
	}
}

func textOf(t *gstorm.Tuple, field string) (string, error) {
	text, err := t.String(field)
	switch field {
	case "s":
		return hex.EncodeToString([]byte(text)), err
	case "b":
		bytes, err := t.Bytes(field)
		return hex.EncodeToString(bytes), err
	case "t":
		at, err := t.Time(field)
		return at.Format(time.RFC3339Nano), err
	case "list":
		return strings.NewReplacer("[", "", "]", "", `"`, "").Replace(text), err
	}
	return text, err
}

func show(_ context.Context, t *gstorm.Tuple, _ *gstorm.Collector) error {
	id, err := t.Int("id")
	var lines []byte
	for _, field := range fields {
		if v, _ := t.Value(field); v != nil {
			text, wrong := textOf(t, field)
			lines, err = fmt.Appendln(lines, id, field, text), errors.Join(err, wrong)
		}
	}
	out, wrong := os.OpenFile(os.Getenv("OUT")+"/Go.txt", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err = errors.Join(err, wrong); err != nil {
		return err
	}
	_, err = out.Write(lines)
	return errors.Join(err, out.Close())
}

func main() {
	b := gstorm.NewBuilder("parts")
	b.Spout("values", func() gstorm.Spout { return gstorm.Reliable(values) }).Output("default", fields...).Types("", gstorm.TypesOf[row]())
	b.BoltFunc("show", show).From("values", "", gstorm.Shuffle)
	plugin.Main(b.Topology())
}
