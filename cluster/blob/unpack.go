package blob

import (
	"archive/tar"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
)

// Limits limit the unpacked size of a bundle. Zero means no limit.
type Limits struct {
	Bytes int64
	Files int
}

// DefaultLimits are more than the files of a topology should ever need.
var DefaultLimits = Limits{Bytes: 2 << 30, Files: 200_000}

// Unpack unpacks a bundle into a folder, which must not exist yet. After an error the folder may be incomplete.
func Unpack(r io.Reader, folder string, limits Limits) (err error) {
	if err := os.Mkdir(folder, 0o755); err != nil {
		return err
	}
	root, err := os.OpenRoot(folder)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, root.Close()) }()
	plain, err := gzip.NewReader(r)
	if err != nil {
		return fmt.Errorf("it is not a bundle: %w", err)
	}
	u := &unpacker{root: root, limits: limits, folders: map[string]bool{}, left: limits.Bytes}
	entries := tar.NewReader(plain)
	for {
		h, err := entries.Next()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return fmt.Errorf("it is not a bundle, or it is incomplete: %w", err)
		}
		if err := u.entry(h, entries); err != nil {
			return fmt.Errorf("%q in the bundle: %w", h.Name, err)
		}
	}
}

// Fingerprints returns a fingerprint of each file in a bundle, by the file's name. It depends on the content, mode and type of
// the file. It is an error if the bundle unpacks to more than most bytes.
func Fingerprints(r io.Reader, most int64) (map[string]string, error) {
	plain, err := gzip.NewReader(r)
	if err != nil {
		return nil, fmt.Errorf("it is not a bundle: %w", err)
	}
	prints, entries := map[string]string{}, tar.NewReader(io.LimitReader(plain, most))
	for {
		h, err := entries.Next()
		if err == io.EOF {
			return prints, nil
		}
		if err != nil {
			return nil, fmt.Errorf("it is not a bundle, or it is incomplete: %w", err)
		}
		sum := sha256.New()
		_, _ = fmt.Fprintf(sum, "%d %o %s\n", h.Typeflag, h.Mode, h.Linkname)
		if _, err := io.Copy(sum, entries); err != nil {
			return nil, err
		}
		prints[h.Name] = hex.EncodeToString(sum.Sum(nil)[:16])
	}
}

// unpacker writes into a root, which it can't leave.
type unpacker struct {
	root    *os.Root
	limits  Limits
	folders map[string]bool // folders that were created
	files   int
	left    int64
}

func (u *unpacker) entry(h *tar.Header, content io.Reader) error {
	if u.files++; u.limits.Files > 0 && u.files > u.limits.Files {
		return fmt.Errorf("there are more than %d files", u.limits.Files)
	}
	name := filepath.FromSlash(h.Name)
	if !filepath.IsLocal(name) || path.Clean(h.Name) != h.Name {
		return errors.New("the name leads out of the directory, or is not in its simplest form")
	}
	if err := u.folder(filepath.Dir(name)); err != nil {
		return err
	}
	switch h.Typeflag {
	case tar.TypeReg:
		return u.file(h, name, content)
	case tar.TypeSymlink:
		if !inside(h.Name, h.Linkname) {
			return fmt.Errorf("the link leads out of the directory, to %q", h.Linkname)
		}
		return u.root.Symlink(filepath.FromSlash(h.Linkname), name)
	}
	return fmt.Errorf("an entry of type %q is neither a file nor a link", h.Typeflag)
}

// folder creates a folder. None of its parents may be a link, because inside can check links only by their names.
func (u *unpacker) folder(name string) error {
	if name == "." || u.folders[name] {
		return nil
	}
	if err := u.folder(filepath.Dir(name)); err != nil {
		return err
	}
	err := u.root.Mkdir(name, 0o755)
	if errors.Is(err, fs.ErrExist) {
		err = errors.New("a parent of it is not a directory")
	}
	u.folders[name] = err == nil
	return err
}

func (u *unpacker) file(h *tar.Header, name string, content io.Reader) (err error) {
	if u.limits.Bytes > 0 {
		if h.Size > u.left {
			return fmt.Errorf("the files have more than %d bytes", u.limits.Bytes)
		}
		u.left -= h.Size
	}
	mode := os.FileMode(0o644)
	if h.Mode&0o111 != 0 {
		mode = 0o755
	}
	file, err := u.root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, err = io.CopyN(file, content, h.Size)
	return errors.Join(err, file.Close())
}
