package disk

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
)

// firstWord is how every file begins. The format follows.
const firstWord = "gstorm-state "

const (
	baseSuffix = ".base"
	logSuffix  = ".log"
	newSuffix  = ".new" // behind the name of a file that is not complete yet
)

// part is an open file: a base, a table or a log.
type part struct {
	file
	name   string
	number uint64 // the last commit of a base or table, or the commit behind which a log begins
	format int
	begin  int64 // of the records
	size   int64 // up to the end of the last valid record
}

// FormatError says that a later version of gstorm has written a file.
type FormatError struct {
	File, Format string
	Needs        string // the version of gstorm that reads the format; "": not known
}

// Error says which version is needed.
func (e *FormatError) Error() string {
	needs := "a newer gstorm"
	if e.Needs != "" {
		needs = "gstorm " + e.Needs
	}
	return fmt.Sprintf("%s has format %s, but this gstorm reads formats 1 to %d: %s is needed", e.File, e.Format, tableFormat, needs)
}

// split returns number and suffix of the name of a file. ok is false if it is not the name of a base, table or log.
func split(name string) (number uint64, suffix string, ok bool) {
	if _, to, isTable := splitTable(name); isTable {
		return to, tableSuffix, true
	}
	digits, end, _ := strings.Cut(name, ".")
	number, err := strconv.ParseUint(digits, 10, 64)
	suffix = "." + end
	return number, suffix, err == nil && strconv.FormatUint(number, 10) == digits && (suffix == baseSuffix || suffix == logSuffix)
}

// openPart opens a file and reads its first lines.
func openPart(f folder, name string) (p *part, topology string, err error) {
	opened, err := f.open(name)
	if err != nil {
		return nil, "", err
	}
	p = &part{file: opened, name: name}
	p.number, _, _ = split(name)
	var h header
	if p.size, err = opened.Size(); err == nil {
		h, p.begin, err = readHeader(opened, p.size, f.path(name))
	}
	if err != nil {
		return nil, "", errors.Join(err, opened.Close())
	}
	p.format = h.format
	return p, h.topology, nil
}

// header is the first lines of a file.
type header struct {
	format   int
	topology string
}

func readHeader(file io.ReaderAt, size int64, path string) (h header, begin int64, err error) {
	return readLines(bufio.NewReaderSize(io.NewSectionReader(file, 0, min(size, 1<<16)), 256), path)
}

// readLines reads the first lines, and returns how long they are.
func readLines(in *bufio.Reader, path string) (h header, length int64, err error) {
	first, err := in.ReadString('\n')
	if err != nil && !errors.Is(err, io.EOF) {
		return h, 0, err
	}
	words := strings.Fields(first)
	if len(words) < 2 || words[0]+" " != firstWord {
		return h, 0, &DamagedError{path, nowhere, errors.New("it is not a file with gstorm's state")}
	}
	h.format, _ = strconv.Atoi(words[1])
	if h.format > tableFormat {
		return h, 0, &FormatError{path, words[1], strings.Join(words[2:], " ")}
	}
	if h.format < 1 || first != firstWord+strconv.Itoa(h.format)+"\n" {
		return h, 0, &DamagedError{path, nowhere, errors.New("its first line has no format")}
	}
	second, err := in.ReadBytes('\n')
	if err == nil {
		err = json.Unmarshal(second, &h.topology)
	}
	if err != nil {
		return h, 0, &DamagedError{path, int64(len(first)), errors.New("the name of the topology can't be read")}
	}
	return h, int64(len(first) + len(second)), nil
}

func (h header) text() []byte {
	name, _ := json.Marshal(h.topology) // a string has no errors
	return fmt.Appendf(nil, "%s%d\n%s\n", firstWord, h.format, name)
}

// raise changes the format of a file to one that can have the values of a state. It writes one byte, so a crash leaves a valid line.
func (p *part) raise(format int) error {
	if format <= p.format {
		return nil
	}
	if _, err := p.WriteAt([]byte(strconv.Itoa(format)), int64(len(firstWord))); err != nil {
		return err
	}
	if err := p.Sync(); err != nil {
		return err
	}
	p.format = format
	return nil
}

// createPart makes a base or log that is complete when its name appears. write appends its records.
func createPart(f folder, number uint64, suffix, topology string, write func(p *part) error) (*part, error) {
	p := &part{name: strconv.FormatUint(number, 10) + suffix, number: number, format: 1}
	_, err := createFile(f, p.name, func(created file) error {
		p.file = created
		if err := p.append(header{p.format, topology}.text()); err != nil {
			return err
		}
		p.begin = p.size
		return write(p)
	})
	if err != nil {
		return nil, err
	}
	return p, nil
}

// createFile makes a file that is complete when its name appears, and durable when it is returned.
func createFile(f folder, name string, write func(file) error) (file, error) {
	created, err := f.create(name + newSuffix)
	if err != nil {
		return nil, err
	}
	err = write(created)
	if err == nil {
		err = created.Sync()
	}
	if err == nil {
		err = f.rename(name+newSuffix, name)
	}
	if err == nil {
		err = f.sync()
	}
	if err != nil {
		return nil, errors.Join(err, created.Close(), f.remove(name+newSuffix))
	}
	return created, nil
}

func (p *part) append(text []byte) error {
	if _, err := p.WriteAt(text, p.size); err != nil {
		return err
	}
	p.size += int64(len(text))
	return nil
}
