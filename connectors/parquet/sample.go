package parquet

import (
	"errors"
	"slices"

	"github.com/gstorm/gstorm/connectors/internal/columnar"
	"github.com/gstorm/gstorm/internal/model/parquetfile"
)

func init() { parquetfile.ReadHead, parquetfile.NewFormat = look, newFormat }

// newFormat implements parquetfile.NewFormat.
func newFormat(options map[string]any) (parquetfile.Format, error) {
	layout, err := columnar.NewLayout(options, nil)
	if err != nil {
		return nil, err
	}
	return layout.NewTable(), nil
}

// look implements parquetfile.ReadHead.
func look(path string, rows int) (_ *parquetfile.Head, err error) {
	names, err := list([]string{path})
	if err != nil {
		return nil, err
	} else if len(names) == 0 {
		return nil, errors.New("the directory has no files, so its columns are not known: declare them with CREATE TABLE")
	}
	file, err := open(names[0], nil)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, file.close()) }()
	found := &parquetfile.Head{Fields: file.Fields(), Values: map[string][]any{}, Types: map[string]string{}}
	for range rows {
		row, err := file.Next()
		if err != nil {
			break // the end, or what the spout reports
		}
		for name, v := range row[0].(map[string]any) {
			found.Values[name] = append(found.Values[name], v)
		}
	}
	for name, declared := range storedTypes(names) {
		if slices.Contains([]string{"DATE", "TIME", "TIMESTAMP"}, declared) { // the values of other types show them
			found.Types[name] = declared
		}
	}
	for name, declared := range columnar.PartitionTypes(slashed(names)) {
		if _, stored := file.Types()[name]; !stored && declared != "STRING" {
			found.Types[name] = declared
		}
	}
	return found, nil
}
