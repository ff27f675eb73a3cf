package reload

// exportCheck notices that the files of a table are whole exports of different days, and not its parts: the last file has most keys
// of the earlier ones. A row that it lacks was probably deleted, but stays as long as an earlier file has it. It is pure.
type exportCheck struct {
	file     string // of the last record
	earlier  int    // keys in the files before it
	repeated int    // its records that have a key of an earlier record
}

// add takes the next record of a load. keys is their number before it.
func (c *exportCheck) add(file string, keys int, isRepeated bool) {
	if file != c.file {
		*c = exportCheck{file: file, earlier: keys}
	}
	if isRepeated {
		c.repeated++
	}
}

// keptRows returns how many rows only the earlier files have, if the last one looks like a whole export; otherwise 0.
func (c *exportCheck) keptRows() int {
	if hasMostKeys := 2*c.repeated > c.earlier; !hasMostKeys {
		return 0
	}
	return max(0, c.earlier-c.repeated)
}
