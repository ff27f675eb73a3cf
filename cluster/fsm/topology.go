package fsm

import (
	"encoding/json"
	"time"

	"github.com/gstorm/gstorm/internal/observe/loglevel"
	"github.com/gstorm/gstorm/internal/service/standing"
)

// Status says what a topology should do.
type Status string

// The statuses, which are Storm's (org.apache.storm.generated.TopologyInitialStatus and TopologyStatus).
const (
	Active   Status = "active"
	Inactive Status = "inactive" // its spouts are not asked for tuples
	Killed   Status = "killed"   // like inactive; it ends when it has finished its tuples, or when the wait time of the kill is over
)

// Topology is a topology of the cluster.
type Topology struct {
	Name      string    `json:"name"`
	ID        string    `json:"id"` // NAME-N, as in Storm: each submission gets another one
	Status    Status    `json:"status"`
	Submitted time.Time `json:"submitted"`
	By        string    `json:"by,omitempty"` // the user who submitted it
	Source    Source    `json:"source"`
	// Version counts the sources that ran under the name. It increases with each upgrade, each rollback, and each submission
	// after a kill (see Version).
	Version int `json:"version"`
	// Previous is the source that ran before the last upgrade, for a rollback.
	Previous *Source `json:"previous,omitempty"`
	// Earlier is what Previous was before that upgrade. It becomes Previous again if the upgrade is undone.
	Earlier *Source `json:"earlier,omitempty"`
	// Workers is topology.workers as a rebalance has set it. 0: the value of the source applies.
	Workers int `json:"workers,omitempty"`
	// Parallelism is the number of tasks that rebalances have given to components.
	Parallelism map[string]int `json:"parallelism,omitempty"`
	// Shape increases when tasks get other numbers or another program, and with a Move. Tasks of two shapes of a topology never
	// run at the same time.
	Shape uint64 `json:"shape"`
	// Rest is set while the topology is being drained, because it was killed or changes its shape. Its spouts emit nothing more,
	// and until this time it may finish the tuples that it has.
	Rest   time.Time `json:"rest,omitzero"`
	Ending *Ending   `json:"ending,omitempty"` // why it ends, if it was killed
	// LogLevels are the levels that users have set. Some may have expired.
	LogLevels []loglevel.Level `json:"log_levels,omitempty"`
	// Queries are the standing queries, by name.
	Queries   []standing.Query `json:"queries,omitempty"`
	Placement Placement        `json:"placement"`
	// Transition is set while workers wait for a savepoint to be taken or restored.
	Transition *Transition `json:"transition,omitempty"`
}

// Source is what a topology runs.
type Source struct {
	Bundle      string          `json:"bundle"`                // the hash of the bundle with its files
	File        string          `json:"file"`                  // the file's path in the bundle
	Class       string          `json:"class,omitempty"`       // the name of the topology, if the file has several
	Environment string          `json:"environment,omitempty"` // the environment's name, which is passed to the file
	Filter      string          `json:"filter,omitempty"`      // a properties file in the bundle that is applied to a YAML file
	Arguments   []string        `json:"arguments,omitempty"`   // arguments for the file
	Description json.RawMessage `json:"description"`           // the topology that the file describes (spec/topology.schema.json)
	Settings    map[string]any  `json:"settings,omitempty"`    // override the description's configuration
}

// Placement says where the workers of a topology are.
type Placement struct {
	// Epoch increases with each placement of the topology and each change of its status. Decisions and orders with an older epoch
	// are void.
	Epoch      uint64   `json:"epoch"`
	Shape      uint64   `json:"shape"` // the shape that the tasks belong to
	Workers    []Worker `json:"workers,omitempty"`
	NextWorker int      `json:"next_worker"` // the next unused id
	// Last are the last workers of a killed topology that has none any more. Their nodes still have the final counts.
	Last []Worker `json:"last,omitempty"`
	// Moving reports that the workers are being drained for a Move, so the next shape has the same tasks.
	Moving bool `json:"moving,omitempty"`
}

// Worker is a process with some of a topology's tasks.
type Worker struct {
	ID    int    `json:"id"`
	Node  string `json:"node"`
	Tasks []int  `json:"tasks"`
}

// Resting reports whether the topology is being drained, because it was killed or changes its shape.
func (t *Topology) Resting() bool { return t.Status == Killed || !t.Rest.IsZero() }

// change returns a copy that may be modified, with a new epoch.
func (t *Topology) change() *Topology {
	c := *t
	c.Placement.Epoch++
	return &c
}
