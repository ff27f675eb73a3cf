package deadletters

// Store is what a Journal needs of a List, which documents the methods. The list may be in another process.
type Store interface {
	Entries() ([]Letter, error)
	Apply(Update) error
	Changed() bool
}

// Update is a change of a list.
type Update struct {
	Put  []Letter // replace the entries with their IDs, but keep the requests of users that these have got meanwhile
	Gone []string // IDs of entries to remove
}

// Release adds an entry that no checkpoint of the current state has, but that must stay until a user replays or drops it.
func (u *Update) Release(l Letter) {
	l.LeftOver = l.LeftOver || l.IsCopy()
	if l.Storage, l.Submission = InList, ""; !l.Dropped {
		u.Put = append(u.Put, l)
	}
}

// Entries returns the letters and the dropped copies, the oldest first.
func (l *List) Entries() (entries []Letter, err error) {
	err = l.with(false, func() error {
		for _, letter := range l.index.entries() {
			entries = append(entries, *letter)
		}
		return nil
	})
	return entries, err
}

// Apply writes an update to the disk, whatever the limit of the list is.
func (l *List) Apply(u Update) error {
	if len(u.Put)+len(u.Gone) == 0 {
		return nil
	}
	return l.with(true, func() (err error) {
		var text []byte
		for _, letter := range u.Put {
			listed := l.index.letters[letter.ID]
			if listed != nil && listed.Dropped {
				continue
			}
			letter.Asked = letter.Asked || listed != nil && listed.asksFor(&letter)
			if text, err = appendRecord(text, putRecord(&letter)); err != nil {
				return err
			}
		}
		if len(u.Gone) > 0 {
			if text, err = appendRecord(text, &record{Gone: u.Gone}); err != nil {
				return err
			}
		}
		return l.append(text)
	})
}

// asksFor reports whether an entry has a request to replay the current version of its letter. A failed replay makes a new version.
func (l *Letter) asksFor(current *Letter) bool { return l.Asked && l.Replays == current.Replays }
