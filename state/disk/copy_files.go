package disk

import (
	"bufio"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/gstorm/gstorm/internal/sys/durable"
)

// A sorted state is copied as its files, so that the receiver need not sort it again, and keeps the tables that it has. Such a copy has the first
// lines of a table, a line with a manifest as JSON, and the bytes of the files in the manifest that the receiver lacks.

// manifest lists the files of a copy.
type manifest struct {
	Number uint64       `json:"checkpoint"`
	Files  []copiedFile `json:"files"`
	// IsFrozen says that the directory takes no further commits, see Link.
	IsFrozen bool `json:"frozen,omitempty"`
}

type copiedFile struct {
	Name string `json:"name"`
	Size int64  `json:"size"`
	// IsHeld says that the receiver has the file, so the copy lacks its bytes.
	IsHeld bool `json:"held,omitempty"`
}

// TableDigests returns the digest of each table in a directory by its name, for CopyFiles. It reads all of them.
func TableDigests(dir string) (map[string]string, error) {
	digests := map[string]string{}
	err := WithTables(dir, func(files []TableFile) (err error) {
		for _, file := range files {
			if digests[file.table.name], err = digestOf(file.table.part); err != nil {
				return err
			}
		}
		return nil
	})
	return digests, err
}

// digestOf is for comparing tables. Their names are not enough, because a directory can be left from a history that was given up.
func digestOf(p *part) (string, error) {
	sum := sha256.New()
	_, err := io.Copy(sum, io.NewSectionReader(p, 0, p.size))
	return hex.EncodeToString(sum.Sum(nil)), err
}

// CopyFiles is Copy of all values for Receive, and not for ReadCopy. held is the result of TableDigests for the receiving directory. Versions
// before 0.5 can't receive the copy of a sorted state.
func CopyFiles(dir string, held map[string]string, to io.Writer) (number uint64, err error) {
	isSorted := false
	err = read(dir, new(buffer), func(files *contents) error {
		if number, isSorted = files.number, len(files.tables) > 0; !isSorted {
			return nil
		}
		if err := files.checkOlder(); err != nil { // so that damage is blamed on this directory
			return err
		}
		return files.copyFiles(held, to)
	})
	if err != nil || isSorted {
		return number, err
	}
	return Copy(dir, nil, to)
}

func (c *contents) copyFiles(held map[string]string, to io.Writer) error {
	list := manifest{Number: c.number, IsFrozen: c.end > 0}
	var lacking []io.Reader
	for _, p := range c.parts() {
		file := copiedFile{Name: p.name, Size: p.size}
		if theirs := held[p.name]; theirs != "" {
			own, err := digestOf(p)
			if err != nil {
				return err
			}
			file.IsHeld = own == theirs
		}
		if list.Files = append(list.Files, file); !file.IsHeld {
			lacking = append(lacking, io.NewSectionReader(p, 0, p.size))
		}
	}
	line, _ := json.Marshal(list) // it has only texts and numbers
	if _, err := to.Write(slices.Concat(header{tableFormat, c.topology}.text(), line, []byte("\n"))); err != nil {
		return err
	}
	_, err := io.Copy(to, io.MultiReader(lacking...))
	return err
}

// isOfFiles reports whether a copy is a result of CopyFiles for a sorted state.
func isOfFiles(from *bufio.Reader) bool {
	first := fmt.Sprintf("%s%d\n", firstWord, tableFormat)
	begin, _ := from.Peek(len(first)) // the next read reports an error
	return string(begin) == first
}

// receiveFiles makes a directory of such a copy, and verifies it. former has the tables that the copy lacks.
func receiveFiles(dir, former string, from *bufio.Reader) (number uint64, err error) {
	h, _, err := readLines(from, copyName)
	if err != nil {
		return 0, err
	}
	var list manifest
	line, err := from.ReadBytes('\n')
	if err == nil {
		err = json.Unmarshal(line, &list)
	}
	if err != nil {
		return 0, &DamagedError{copyName, nowhere, short(err)}
	}
	if err := durable.MkdirAll(dir, 0o700); err != nil {
		return 0, err
	}
	for _, file := range list.Files {
		if err := file.receive(dir, former, from); err != nil {
			return 0, err
		}
	}
	if list.IsFrozen {
		err = freeze(dir, h.topology, list.Number)
	} else {
		err = durable.SyncDir(dir)
	}
	if err != nil {
		return 0, err
	}
	if number, err = Verify(dir); err == nil && number != list.Number {
		err = &DamagedError{copyName, nowhere, fmt.Errorf("checkpoint %d is missing", list.Number)}
	}
	return number, err
}

func (f copiedFile) receive(dir, former string, from io.Reader) error {
	if _, _, isOfState := split(f.Name); !isOfState {
		return &DamagedError{copyName, nowhere, fmt.Errorf("%q is no file of a state", f.Name)}
	}
	path := filepath.Join(dir, f.Name)
	if f.IsHeld {
		return linkFile(filepath.Join(former, f.Name), path)
	}
	created, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if _, err = io.CopyN(created, from, f.Size); errors.Is(err, io.EOF) {
		err = &DamagedError{copyName, nowhere, errShort}
	}
	return errors.Join(err, durable.Sync(created), created.Close())
}
