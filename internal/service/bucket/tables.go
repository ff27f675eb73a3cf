package bucket

import (
	"context"
	"errors"
	"io"
	"os"
	"slices"

	"github.com/gstorm/gstorm/state/disk"
)

// This file mirrors the tables of a sorted state. Each is uploaded once, and downloaded once on each machine.

func (o object) span() disk.Span { return disk.Span{From: o.After, To: o.Number} }

// tableWith returns the table of h that has some commits.
func (h *head) tableWith(s disk.Span) (table object, has bool) {
	if i := slices.IndexFunc(h.Tables, func(o object) bool { return o.span() == s }); i >= 0 {
		return h.Tables[i], true
	}
	return object{}, false
}

// hasNewTables reports whether the tables of the directory reach further than the base or tables of a head, and may replace these. A run that is on
// trial, or has stored no checkpoint, leaves the format as it is, because the former version may have to take the state back.
func (m *Mirror) hasNewTables(h *head) bool {
	return m.advanced() && !m.OnTrial() && m.sortedUpTo() > h.compactedUpTo()
}

// storeTables replaces the base, tables and logs in the bucket by the new tables of the directory.
func (m *Mirror) storeTables() error {
	m.storingTables.Lock()
	defer m.storingTables.Unlock()
	known := m.owner.known.Load()
	if !m.hasNewTables(known) {
		return nil
	}
	var tables []object
	err := disk.WithTables(m.options.Dir, func(files []disk.TableFile) (err error) {
		for _, file := range files {
			table, isStored := known.tableWith(file.Span)
			if !isStored {
				if table, err = m.uploadTable(file); err != nil {
					return err
				}
			}
			tables = append(tables, table)
		}
		return nil
	})
	if err != nil || tables == nil {
		return err
	}
	err = m.write(true, func(ctx context.Context, files map[string]object) error {
		return m.owner.setTables(ctx, tables, known.needs(tables), files)
	})
	m.options.Cache.keepOnly(m.owner.known.Load().Tables)
	return err
}

// sortedUpTo is disk.SortedUpTo for the directory. A Writer has none.
func (m *Mirror) sortedUpTo() uint64 {
	if m.copyTo != nil {
		return 0
	}
	return disk.SortedUpTo(m.options.Dir)
}

func (m *Mirror) uploadTable(file disk.TableFile) (object, error) {
	content, err := file.Content()
	if err != nil {
		return object{}, err
	}
	table, err := m.owner.upload(m.ctx, ".table", content, content.Size())
	if err != nil {
		return object{}, err
	}
	table.After, table.Number = file.From, file.To
	m.options.Cache.add(table, file.Path)
	return table, nil
}

// setTables replaces the objects that some tables contain. It changes nothing if head has lost one of those that are reused, which may be deleted by now.
func (o *owner) setTables(ctx context.Context, tables, reused []object, files map[string]object) error {
	number := tables[len(tables)-1].Number
	o.listed.Store(0)
	return o.update(ctx, func(h *head) {
		h.setFiles(files)
		if isOvertaken := h.compactedUpTo() >= number || len(h.needs(reused)) < len(reused); !isOvertaken {
			h.Base, h.Tables = nil, tables
			h.dropLogsUpTo(number)
		}
	})
}

// receiveTables replaces the directory by the tables of a head.
func (f *follower) receiveTables(ctx context.Context, h *head) error {
	spans := make([]disk.Span, len(h.Tables))
	for i, table := range h.Tables {
		spans[i] = table.span()
	}
	defer f.cache.keepOnly(h.Tables)
	return disk.ReceiveTables(f.dir, spans, func(s disk.Span, file string) error {
		table, _ := h.tableWith(s) // the span is from there
		if f.cache.link(table, file) {
			return nil
		}
		if err := download(ctx, f.objects, table, file); err != nil {
			return err
		}
		f.cache.add(table, file)
		return nil
	})
}

// download creates a file with the content of an object.
func download(ctx context.Context, objects Objects, o object, file string) error {
	to, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	err = read(ctx, objects, o, func(from io.Reader) error {
		_, err := io.Copy(to, from)
		return err
	})
	return errors.Join(err, to.Close())
}
