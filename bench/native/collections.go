package native

import (
	"context"

	"github.com/gstorm/gstorm"
)

// The states of UpdateList and UpdateMap.
var (
	List = gstorm.ListState[string]{Name: "entries"}
	Map  = gstorm.MapState[string, int]{Name: "entries"}
)

// UpdateList is a bolt that keeps the last names in a list.
func UpdateList(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	name, err := t.String("name")
	if err != nil {
		return err
	}
	size, err := t.Int("size")
	if List.Append(out, name); int64(List.Len(out)) > size {
		List.Delete(out, 0, 1)
	}
	return err
}

// UpdateMap is a bolt that counts the names in a map.
func UpdateMap(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	name, err := t.String("name")
	n, _ := Map.Get(out, name)
	Map.Set(out, name, n+1)
	return err
}
