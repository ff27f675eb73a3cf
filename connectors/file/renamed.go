package file

import (
	"encoding/json"
	"errors"
	"hash/crc32"
	"io"
	"log/slog"
	"maps"
	"os"
	"slices"

	"github.com/gstorm/gstorm/connectors/internal/merge"
)

// followRenames gives each file without an offset the one that it had under another name: it was moved, or its path is written in another way.
// Otherwise its lines would be counted again. A copy is a new file.
func (f *files) followRenames() error {
	former := map[uint64]string{} // the names that no task reads any more, by inode
	for _, name := range slices.Sorted(maps.Keys(f.begun)) {
		if _, listed := slices.BinarySearch(f.all, name); listed || f.begun[name].Offset == 0 {
			continue
		}
		if at := f.begun[name]; at.File != 0 {
			former[at.File] = name
		} else if info, err := os.Stat(name); err == nil { // earlier versions stored no inode
			former[idOf(info).inode] = name
		}
	}
	if len(former) == 0 {
		return nil
	}
	for _, name := range f.all {
		if _, begun := f.begun[name]; begun {
			continue
		}
		info, err := os.Stat(name)
		if err != nil {
			continue // reading it reports that
		}
		was, found := former[idOf(info).inode]
		if !found {
			continue
		}
		at := f.begun[was]
		if same, err := hasBytesOf(name, at); err != nil || !same {
			continue // the inode was used again
		}
		delete(former, idOf(info).inode)
		delete(f.begun, was)
		if _, own := slices.BinarySearch(f.names, name); !own {
			continue
		}
		f.task.Logger.Info("a file has another name, and is read from its offset", slog.String("file", name), slog.String("was", was), slog.Int64("line", at.Line))
		f.begun[name], f.read[was] = at, nil
		if f.read[name], err = json.Marshal(at); err != nil {
			return err
		}
	}
	return nil
}

// hasBytesOf reports whether a file has the checksums of an offset.
func hasBytesOf(name string, at place) (same bool, err error) {
	file, err := merge.Open(name)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	begin, err := (&tail{file: file}).beginning(at.Offset)
	if err != nil {
		return false, err
	}
	end, err := ending(file, at.Offset)
	return begin == at.Begin && (at.File == 0 || end == at.End), err
}

// ending returns the checksum of the last bytes before an offset.
func ending(file io.ReaderAt, offset int64) (uint32, error) {
	text := make([]byte, min(offset, longestBeginning))
	n, err := file.ReadAt(text, offset-int64(len(text)))
	if errors.Is(err, io.EOF) { // the offset is one in the text of a compressed file
		err = nil
	}
	return crc32.ChecksumIEEE(text[:n]), err
}
