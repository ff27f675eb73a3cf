// Package archtest has the rules about which packages may import which others. Its tests check the module; imports of test files are
// not checked.
package archtest

// layers has all directories, from the top of the program to its bottom. A package may import its own directory, and those that
// follow it here. ARCHITECTURE.md draws the same list.
var layers = []struct{ name, directories string }{
	{"programs", "e2e bench examples cmd"},
	{"ways to run and to watch", "gstormtest local plugin internal/storm cluster ui"},
	{"from a file to a worker", "internal/load adapters monitor"},
	{"tasks", "host"},
	{"components", "stream internal/query connectors internal/gosdk"},
	{"shared services", "internal/service internal/model internal/sql"},
	{"vocabulary", "state multilang spec ."},
	{"base", "internal/spill internal/observe internal/value internal/sys"},
}

// misplaced has the released packages that belong to another directory than their path says. A released path can't move.
var misplaced = map[string]string{
	"connectors/builtin": "internal/load", // it lists the components of all directories
	"stream/flux":        "adapters",      // it only has the former names of adapters/flux
	"state/selection":    "host",          // it routes stored keys as the host routes tuples
}

// testTools are outside the layers: they may import anything, and no program links them.
const testTools = `internal/testkit/... spec/libraries adapters/adapterstest connectors/connectortest connectors/internal/sinktest
	connectors/internal/sourcetest host/hosttest/... internal/spill/spilltest monitor/monitortest ui/uitest ui/page/pagetest/...`

// rule forbids the packages that match from to use the packages that match to.
type rule struct {
	from, to, why string
}

// importRules are about direct imports.
var importRules = []rule{
	{`host/acker host/commit host/internal/ending host/progress host/retry host/route host/session host/tap host/trace state state/selection internal/sql/...
		cluster/control cluster/diff cluster/fsm cluster/internal/replicas cluster/leader cluster/lease cluster/schedule cmd/internal/cloud/fleet
		internal/load/autoscale internal/load/evolve/... internal/model/keys internal/model/typed internal/model/typing internal/observe/alerts
		internal/observe/events internal/observe/stats monitor/internal/diagnose monitor/internal/output`,
		"os/... net net/http/... internal/sys/... !internal/sys/backoff",
		"a pure core gets values and returns values"},
	{"host/...", "stream/... connectors/... internal/query/...", "a host runs the components that it is given"},
	{"cluster/... !cluster/worker", "host/... adapters/... connectors/...", "the control plane never handles tuples"},
	{"spec/...", "... !spec/...", "the protocol's test suite must not share the bugs of the code that it tests"},
	{"...", "log", "log records are structured, and go to the log/slog logger that the caller provides"},
}

// linkRules are about all that a package imports, directly or not.
var linkRules = []rule{
	{".", "external", "every program has the root package"},
	{"plugin", "host connectors/... cluster/... internal/load/...", "a component's program must not contain gstorm itself"},
	{"plugin local gstormtest cmd/gstorm-bridge",
		"cluster/... connectors/servers connectors/internal/schema/languages internal/spill/lsm internal/sys/s3client",
		"these link large libraries that such a program does not need"},
	{"cmd/... plugin local", testTools + " testing", "tools for tests must not be in a program"},
}

// homes says which packages may import a library, so that an upgrade or a replacement concerns only them.
var homes = map[string]string{
	"github.com/aws/...":                  "cmd/internal/cloud/aws connectors/kafka internal/sys/s3client",
	"github.com/cockroachdb/pebble/...":   "internal/spill/lsm state/disk",
	"github.com/expr-lang/...":            "connectors/expression",
	"github.com/hashicorp/go-plugin/...":  "plugin adapters/goplugin internal/gosdk/pluginrpc",
	"github.com/hashicorp/memberlist/...": "cluster/gossip",
	"github.com/hashicorp/raft/...":       "cluster/consensus",
	"github.com/json-iterator/...":        "multilang/...",
	"github.com/urfave/cli/...":           "cmd/internal/cli/...",
}
