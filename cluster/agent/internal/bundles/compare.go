package bundles

import (
	"sync"

	"github.com/gstorm/gstorm/cluster/blob"
	"github.com/gstorm/gstorm/cluster/diff"
	"github.com/gstorm/gstorm/cluster/fsm"
)

// maxComparedBytes is the maximum size of a bundle's files for a comparison with those of another bundle.
const maxComparedBytes = 256 << 20

// Compare returns the changes from before to after. fingerprints are those of after's files; if it is nil, they are read from its
// bundle.
func (bs *Bundles) Compare(before, after *fsm.Topology, fingerprints map[string]string) ([]diff.Change, error) {
	changes, err := diff.Compare(before, after)
	if err != nil || before.Source.Bundle == after.Source.Bundle {
		return changes, err
	}
	was := bs.fingerprints.of(bs.Store, blob.Hash(before.Source.Bundle))
	if fingerprints == nil {
		fingerprints = bs.fingerprints.of(bs.Store, blob.Hash(after.Source.Bundle))
	}
	if was == nil || fingerprints == nil {
		return append(changes, diff.Change{What: diff.Files, From: short(before.Source.Bundle), To: short(after.Source.Bundle)}), nil
	}
	return append(changes, diff.Contents(was, fingerprints)...), nil
}

// short returns the beginning of a hash, which is enough to tell bundles apart.
func short(hash string) string { return hash[:min(len(hash), 8)] }

// bundleFingerprints caches the fingerprints of the files of bundles. A bundle never changes.
type bundleFingerprints struct {
	mu   sync.Mutex // guards made
	made map[blob.Hash]map[string]string
}

// maxFingerprints is how many bundles are cached.
const maxFingerprints = 100

// of returns the fingerprints of a bundle's files, or nil if the bundle is not here or its files are larger than
// maxComparedBytes.
func (p *bundleFingerprints) of(store *blob.Store, h blob.Hash) map[string]string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if known := p.made[h]; known != nil {
		return known
	}
	file, err := store.Open(h)
	if err != nil {
		return nil
	}
	defer func() { _ = file.Close() }()
	fingerprints, err := blob.Fingerprints(file, maxComparedBytes)
	if err != nil {
		return nil
	}
	if p.made == nil || len(p.made) >= maxFingerprints {
		p.made = map[blob.Hash]map[string]string{}
	}
	p.made[h] = fingerprints
	return fingerprints
}
