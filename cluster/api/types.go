package api

import (
	"time"

	"github.com/gstorm/gstorm/cluster/diff"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/schedule"
	"github.com/gstorm/gstorm/cluster/statistics"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/observe/timeseries"
	"github.com/gstorm/gstorm/internal/sys/diskspace"
)

// Member is an agent, as gossip and the log know it.
type Member struct {
	ID      string    `json:"id"`
	Name    string    `json:"name"`
	Address string    `json:"address"`
	Status  string    `json:"status"` // alive, failed or left
	Since   time.Time `json:"since"`
	Version string    `json:"version"`
	Role    string    `json:"role"` // leader, voter or empty
	// The following fields come from the node in the state. They are empty if the state does not have the node yet.
	Slots    int      `json:"slots"`
	Workers  int      `json:"workers"` // workers that are placed there
	Running  int      `json:"running"` // workers that run there, including those that were moved away and are ending
	Tags     []string `json:"tags,omitempty"`
	Draining bool     `json:"draining,omitempty"`
	// Disk is the disk with the agent's data folder.
	Disk diskspace.Disk `json:"disk,omitzero"`
}

// NoVote is the tag of agents that the leader never chooses as voters, such as those on spot instances.
const NoVote = "gstorm.no-vote"

// Members are a cluster's agents.
type Members struct {
	Cluster string   `json:"cluster"`
	Members []Member `json:"members"`
	State   string   `json:"state,omitempty"` // the leader's setting state; "": checkpoints are only on nodes
}

// Health is what an agent tells everybody about its state.
type Health struct {
	Ready  bool   `json:"ready"` // whether it is a member of a cluster that has a leader
	Reason string `json:"reason,omitempty"`
}

// LeftBehind tells an agent that its cluster was recovered without it.
type LeftBehind struct {
	Cluster string `json:"cluster"` // the id of the recovered cluster
}

// RestoreQuery says how to restore a backup.
type RestoreQuery struct {
	Replace bool    // replace running topologies; without it they are an error
	Wait    float64 // how long running topologies may finish their tuples, in seconds; below 0: their message timeouts
	By      string  // the user who caused it
	// WithoutSecrets leaves out secrets that the cluster has no key for. Without it such secrets are an error.
	WithoutSecrets bool
}

// Restored is the result of restoring a backup.
type Restored struct {
	Topologies []string `json:"topologies"`       // names
	Locked     []string `json:"locked,omitempty"` // secrets that were left out
}

// Submission is a topology to run. Its bundle must be uploaded first.
type Submission struct {
	Name     string     `json:"name"`
	Source   fsm.Source `json:"source"`
	Inactive bool       `json:"inactive,omitempty"`
	By       string     `json:"by,omitempty"`
	// Savepoint is the ID of the savepoint that the topology starts from; "": it starts without state.
	Savepoint string `json:"savepoint,omitempty"`
}

// Change has the parameters of an action on a topology.
type Change struct {
	// Wait is how long the topology may finish its tuples, in seconds. Below 0 it is the topology's message timeout.
	Wait        float64        `json:"wait"`
	Workers     int            `json:"workers,omitempty"`     // for rebalance; 0: no change
	Parallelism map[string]int `json:"parallelism,omitempty"` // for rebalance: number of tasks by component
	Source      *fsm.Source    `json:"source,omitempty"`      // for upgrade
	By          string         `json:"by,omitempty"`          // the user who caused it
	TakeBack    bool           `json:"take_back,omitempty"`   // for rollback: the upgrade has failed and is undone, so there is no rollback to it
	To          int            `json:"to,omitempty"`          // for rollback: the version to run again; 0: the one before
	WithState   bool           `json:"with_state,omitempty"`  // for rollback: return to the savepoint that the version has left
	Suspend     bool           `json:"suspend,omitempty"`     // for kill: see fsm.Ending
}

// Version is a version that ran under a topology's name.
type Version struct {
	Number    int           `json:"version"`
	ID        string        `json:"id"` // id of the topology that ran it
	At        time.Time     `json:"at,omitzero"`
	By        string        `json:"by,omitempty"`
	File      string        `json:"file"`
	Bundle    string        `json:"bundle"`
	Runs      bool          `json:"runs,omitempty"`      // the topology runs it now
	Withdrawn bool          `json:"withdrawn,omitempty"` // the upgrade to it was undone because it did not run properly
	Gone      bool          `json:"gone,omitempty"`      // no agent that answers has its files any more
	SameAs    int           `json:"same_as,omitempty"`   // an earlier version with the same content
	Changes   []diff.Change `json:"changes,omitempty"`   // compared with the version before
}

// Trial is a submission or an upgrade whose result is only predicted (a dry run).
type Trial struct {
	Submission
	Upgrade bool              `json:"upgrade,omitempty"`
	Files   map[string]string `json:"files"` // fingerprints of the files in the bundle (blob.Fingerprints); the cluster does not need to have the bundle
}

// Outlook is the predicted result of a Trial.
type Outlook struct {
	// Now is the topology that runs under the name, or nil.
	Now *Topology `json:"now,omitempty"`
	// Refused is why the cluster would refuse it, or "".
	Refused string `json:"refused,omitempty"`
	// Held reports whether the cluster has the bundle already.
	Held    bool          `json:"held,omitempty"`
	Changes []diff.Change `json:"changes,omitempty"` // compared with Now
	// State is what an upgrade would do with the stored state; nil: there is none, or the agent is older than the feature.
	State *StatePlan `json:"state,omitempty"`
	// Workers say where it would run. It is empty if the topology would have to wait.
	Workers []Worker `json:"workers,omitempty"`
	// Components has the tasks of each component, by component id.
	Components map[string][]int `json:"components,omitempty"`
	Problems   []string         `json:"problems,omitempty"` // why it would wait, or not get everything that it asks for
}

// StatePlan says what a version of a topology does with the stored state.
type StatePlan struct {
	States   []StateChange `json:"states"`
	Warnings []string      `json:"warnings,omitempty"`
	Refusals []string      `json:"refusals,omitempty"` // why the version must not start, each with the flags that resolve it
}

// StateChange says what happens to one state.
type StateChange struct {
	State   string `json:"state"`
	Plan    string `json:"plan"`           // kept, new, moved, orphaned, reset, dropped, refused or rebuilt; of a sink: corrected, continued or filled
	From    string `json:"from,omitempty"` // the stored name, if it is another one
	Values  uint64 `json:"values"`
	Bytes   uint64 `json:"bytes"`
	Details string `json:"details,omitempty"`
}

// Topology is a topology in a list.
type Topology struct {
	Name       string     `json:"name"`
	ID         string     `json:"id"`
	Status     fsm.Status `json:"status"`
	State      string     `json:"state"` // what it does, in words
	Version    int        `json:"version"`
	Submitted  time.Time  `json:"submitted"`
	By         string     `json:"by,omitempty"`
	Workers    int        `json:"workers"`
	Running    int        `json:"running"` // number of running workers
	Tasks      int        `json:"tasks"`
	Components int        `json:"components"`
	Problems   []string   `json:"problems,omitempty"`
	End        *End       `json:"end,omitempty"`      // set if it has ended
	Stateful   bool       `json:"stateful,omitempty"` // it runs, and has a checkpoint
	Bucket     string     `json:"bucket,omitempty"`   // the URL of its checkpoints; "": they are only on nodes
	Warnings   []string   `json:"warnings,omitempty"` // about the state of its savepoint; only in the answer to a submission
	// BucketCheckpoint is the last checkpoint that Bucket had; 0: none. It is only in the answer to a submission, and nil from older agents.
	BucketCheckpoint *uint64 `json:"bucket_checkpoint,omitempty"`
	// Lack is the capacity that it waits for; nil: none.
	Lack *schedule.Lack `json:"lack,omitempty"`
}

// Ended is the status of a topology that has ended.
const Ended fsm.Status = "ended"

// End describes how a topology has ended.
type End struct {
	At time.Time `json:"at"`
	fsm.Ending
	Trees *fsm.Trees `json:"trees,omitempty"` // nil if they are not known
}

// TopologyStatus has all details of a topology.
type TopologyStatus struct {
	Topology
	Bundle  string         `json:"bundle"`
	File    string         `json:"file"`
	Nodes   []Worker       `json:"placement,omitempty"`
	Stats   stats.Snapshot `json:"stats"`
	Missing []string       `json:"missing,omitempty"` // nodes whose counts could not be read
	Links   []Link         `json:"links,omitempty"`   // only if the request asks for them
	// Replicas say where the last checkpoint is stored.
	Replicas []Replica `json:"replicas,omitempty"`
}

// Worker is a worker of a topology.
type Worker struct {
	ID       int    `json:"id"`
	Node     string `json:"node"`
	NodeName string `json:"node_name"`
	Address  string `json:"address,omitempty"`
	PID      int    `json:"pid,omitempty"`
	Tasks    []int  `json:"tasks"`
	Running  bool   `json:"running"`
	Ready    bool   `json:"ready"`
	Restarts int    `json:"restarts"`
	Doing    string `json:"doing,omitempty"`
	Problem  string `json:"problem,omitempty"`
	Stuck    bool   `json:"stuck,omitempty"` // only a user can solve the problem
	// Migrated is the number of stored values that the worker has converted to a new version of their state.
	Migrated uint64 `json:"migrated,omitempty"`
	// Refusal says why the worker can't migrate its state. It does not start until the topology is upgraded or rolled back.
	Refusal string `json:"refusal,omitempty"`
}

// Drain says whether to start or to stop draining a node.
type Drain struct {
	Draining bool `json:"draining"`
}

// WorkerStats are a worker's counts, which it gives to its agent.
type WorkerStats struct {
	Topology string `json:"topology"` // id
	Worker   int    `json:"worker"`
	statistics.Part
	Links []Link `json:"links,omitempty"`
	// Traces are the events of traced trees that the worker has recorded since its last successful report.
	Traces []stats.TraceEvent `json:"traces,omitempty"`
	// Restarted are the IDs of the WantedRestart commands that were carried out.
	Restarted []string `json:"restarted,omitempty"`
	// LostLines is how many lines of the worker's log could not be written.
	LostLines uint64 `json:"lost_lines,omitempty"`
	// Functions is where the worker takes calls; nil: the topology has no functions.
	Functions *FunctionServer `json:"functions,omitempty"`
}

// NodeCounts are what the workers of a topology have counted on one node.
type NodeCounts struct {
	Workers []WorkerStats   `json:"workers"` // workers that have reported lately
	Sums    timeseries.Sums `json:"sums"`    // total over all processes of all workers
}

// Link is the traffic from one worker of a topology to another.
type Link struct {
	From        int    `json:"from"`
	To          int    `json:"to"`
	Frames      uint64 `json:"frames"`
	Bytes       uint64 `json:"bytes"` // bytes on the network
	Plain       uint64 `json:"plain"` // bytes before compression
	Tuples      uint64 `json:"tuples"`
	Lost        uint64 `json:"lost"`        // tuples that failed because the other worker ended before it had confirmed them
	Repeated    uint64 `json:"repeated"`    // frames that were sent again after a connection broke
	Connections uint64 `json:"connections"` // number of consecutive connections
	Waits       uint64 `json:"waits"`       // how often a task had to wait for space in the buffer
	Waiting     uint64 `json:"waiting"`     // bytes that are not confirmed yet
}
