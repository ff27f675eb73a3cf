package host

import "github.com/gstorm/gstorm/internal/observe/stats"

// vitals returns the measurements that only the diagnosis uses.
func (w *Worker) vitals() (v stats.Vitals) {
	if w.options.Machine != nil {
		v = w.options.Machine()
	}
	if w.options.Heap != nil {
		live, limit := w.options.Heap()
		v.Heap, v.HeapLimit = uint64(live), uint64(limit)
	}
	if o := w.options.Spill; o != nil {
		v.StateBudget, v.Spilled = uint64(o.Resident()), w.env.Spiller.Spilled()
	}
	for _, t := range w.env.Own {
		v.Tasks = append(v.Tasks, t.Vitals())
	}
	w.env.Watermarks.AddVitals(v.Tasks)
	return v
}
