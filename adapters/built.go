package adapters

import (
	"context"
	"fmt"

	"github.com/gstorm/gstorm"
)

// OpenBuilt opens the files of a topology's components, for a topology that was built by a program and has no file
// itself. r has everything except the file. The caller must close the Session.
func OpenBuilt(ctx context.Context, t *gstorm.Topology, r Request, all []Adapter) (Session, error) {
	return OpenParts(ctx, built{t}, 0, r, all)
}

// built is a topology without a file.
type built struct{ topology *gstorm.Topology }

func (b built) Topology() *gstorm.Topology { return b.topology }

func (b built) Launch(c *gstorm.Component) (Launch, error) {
	return Launch{}, fmt.Errorf("%s %q is of no file", c.Kind, c.ID)
}

func (built) Drive(context.Context, Control) error { return nil }

func (built) Close() error { return nil }
