package intake

// table has tuples by ID. IDs mostly rise, so a tuple is found at its ID modulo the number of places. A tuple that
// stays long while thousands follow it gives up its place and moves to a map. The tuples lie in the places themselves, so
// that memory is read and written in order. A pointer to one is valid until the next call of add.
type table struct {
	places []Tuple // a power of two of them; a free one has the ID 0
	moved  map[uint64]*Tuple
	n      int
}

// minPlaces is the number of places of a new table.
const minPlaces = 64

// get returns the tuple with an ID, or nil.
func (t *table) get(id uint64) *Tuple {
	if len(t.places) == 0 || id == 0 {
		return nil
	}
	if e := t.place(id); e.id == id {
		return e
	}
	if len(t.moved) > 0 {
		return t.moved[id]
	}
	return nil
}

// add adds a copy of a tuple. Its ID is not 0, and not in the table.
func (t *table) add(id uint64, e *Tuple) {
	if 4*(t.n+1) > 3*len(t.places) {
		t.grow()
	}
	t.n++
	place := t.place(id)
	if place.id != 0 {
		t.move(*place)
	}
	*place = *e
	place.id = id
}

// remove removes a tuple that get has returned.
func (t *table) remove(e *Tuple) {
	t.n--
	if t.place(e.id) == e {
		*e = Tuple{}
	} else {
		delete(t.moved, e.id)
	}
}

// all yields each tuple once, in any order.
func (t *table) all(yield func(*Tuple) bool) {
	for i := range t.places {
		if e := &t.places[i]; e.id != 0 && !yield(e) {
			return
		}
	}
	for _, e := range t.moved {
		if !yield(e) {
			return
		}
	}
}

func (t *table) place(id uint64) *Tuple { return &t.places[id&uint64(len(t.places)-1)] }

func (t *table) move(e Tuple) {
	if t.moved == nil {
		t.moved = map[uint64]*Tuple{}
	}
	t.moved[e.id] = &e
}

// grow doubles the number of places. Tuples that had different places still have.
func (t *table) grow() {
	before := t.places
	t.places = make([]Tuple, max(minPlaces, 2*len(before)))
	for _, e := range before {
		if e.id != 0 {
			*t.place(e.id) = e
		}
	}
}
