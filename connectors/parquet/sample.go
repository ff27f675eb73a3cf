package parquet

import (
	"errors"

	"github.com/gstorm/gstorm/internal/sql/sample"
)

func init() { sample.Parquet = look }

// look implements sample.Parquet.
func look(path string, rows int) (_ *sample.File, err error) {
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
	found := &sample.File{Builtin: "parquet", Fields: file.Fields(), Samples: map[string]any{}}
	for range rows {
		row, err := file.Next()
		if err != nil {
			break // the end, or what the spout reports
		}
		for name, v := range row[0].(map[string]any) {
			if found.Samples[name] == nil {
				found.Samples[name] = v
			}
		}
	}
	return found, nil
}
