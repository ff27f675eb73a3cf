package launch

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/sourcetext"
)

// digestCode sets Component.Code for the bolt classes and the functions of SQL. file is that of the topology.
func digestCode(t *gstorm.Topology, file string) {
	for i := range t.Components {
		c := &t.Components[i]
		isClassOrFunction := c.Kind == gstorm.BoltKind && c.Implementation.Type == gstorm.FileImplementation && len(c.Fused) == 0
		if !isClassOrFunction {
			continue
		}
		path := c.Implementation.File
		if path == "" {
			path = file
		} else if !filepath.IsAbs(path) {
			path = filepath.Join(filepath.Dir(file), path)
		}
		text, _ := os.ReadFile(path) // a package of Go is a directory, and has no digest
		c.Code = sourcetext.Digest(string(text), c.Class[strings.LastIndexAny(c.Class, ":.")+1:])
	}
}
