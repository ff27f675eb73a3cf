package worker

import "github.com/gstorm/gstorm/internal/service/deadletters"

// letters returns the dead-letter list of a topology on this node. It is nil if the worker was ordered by an older agent,
// which keeps no dead letters.
func (w *worker) letters(topology string) (*deadletters.List, error) {
	if w.spec.Letters == "" {
		return nil, nil
	}
	return deadletters.In(w.spec.Letters, topology), nil
}

// hasBucket reports whether the node's agent has the setting state. The agent notes that beside the dead letters.
func (w *worker) hasBucket() bool {
	return w.spec.Letters != "" && deadletters.IsMirrored(w.spec.Letters)
}
