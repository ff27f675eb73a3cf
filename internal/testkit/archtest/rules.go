// Package archtest has the rules about which packages may import which others. Its test checks the packages of the module.
package archtest

import "strings"

// module is the path of the module.
const module = "github.com/gstorm/gstorm"

// rule forbids the packages that match from to import the packages that match to. Both are lists of patterns, separated by
// spaces. A pattern that begins with ! excludes what it matches. A pattern is
//
//	.          the root package
//	host       a package of the module, by its folder
//	host/...   the package and all below it; ... alone is the whole module
//	external   all packages of other modules
//	a path     the import path of a package outside the module; it can end with /...
type rule struct {
	from, to, why string
}

// rules are the rules for the module's packages. A change that needs another rule changes this table in the same commit. Imports
// of tests are not checked.
var rules = []rule{
	{".", "... external !internal/value/eventtime !internal/value/packed !internal/gosdk/gather !internal/gosdk/cell !internal/value/jsontext !internal/value/collection",
		"all packages import the root package, so it must not bring along more than the standard library"},
	{"internal/value/packed/... internal/gosdk/gather internal/gosdk/cell internal/value/eventtime internal/value/jsontext internal/value/box", "... external !internal/value/box !internal/value/jsontext",
		"the root package imports them"},
	{"internal/value/collection", "... external !internal/value/jsontext",
		"the root package imports it"},
	{"multilang/...", "... external !internal/value/packed !internal/value/jsontext !multilang/... !github.com/json-iterator/... !github.com/vmihailenco/...",
		"it reads and writes messages; which processes exchange them doesn't matter"},
	{"spec/...", "... !spec/...",
		"the protocol's test suite must not share the bugs of the code that it tests"},

	{"host/...", "... !host/... !internal/sys/forkserver !internal/value/collection !multilang/... !internal/value/badtuple !internal/value/eventtime !internal/value/keys !internal/observe/loglevel !internal/load/plan !internal/observe/stats !internal/observe/latency !internal/sys/cgroup !internal/sys/procgroup !internal/gosdk/guard !internal/gosdk/background !internal/value/packed !internal/gosdk/gather !internal/gosdk/cell !internal/value/jsontext !internal/sys/clock !internal/observe/loglimit !internal/load/secrets !internal/service/deadletters !internal/service/functions !internal/gosdk/timercall !internal/service/standing !state !state/selection !. !internal/sys/backoff",
		"a host runs the plan that it is given, whether that came from a file or from a cluster"},
	{"host/internal/checkpoint host/internal/watermark host/internal/sink host/internal/redelivery host/internal/report host/internal/tree host/internal/drain",
		"host/internal/task host/internal/native host/internal/process host/internal/function host/emit host/intake host/session",
		"they know tasks only by small interfaces of their own"},
	{"host/internal/native host/internal/process host/internal/function", "host/internal/native host/internal/process host/internal/function",
		"what different kinds of tasks have in common is in package task"},
	{"host/acker/...", "... external",
		"pure logic: it computes with ids"},
	{"host/progress/...", "... external",
		"pure logic: it computes with times"},
	{"host/commit/...", "... external",
		"pure logic: it gets messages and returns messages"},
	{"host/route/...", "... external !internal/value/jsontext !internal/load/plan !internal/value/packed !.",
		"pure logic: it gets values and returns tasks"},
	{"host/tap/...", "... external !internal/observe/stats !.",
		"pure logic: it selects tuples for taps and limits what they show"},
	{"host/trace/...", "... external !host/acker !internal/observe/stats !.",
		"pure logic: it selects trees to trace, and stores what happens to them"},
	{"host/retry/...", "... external !host/acker",
		"pure logic: it counts failures"},
	{"host/intake/...", "... external !host/acker !host/stopwatch !host/trace !host/transfer !internal/load/plan !internal/observe/stats !.",
		"components in child processes and in Go code both use it, so it must not depend on either"},
	{"host/emit/...", "... external !host/acker !host/intake !host/route !host/session !host/trace !host/transfer !internal/value/packed !internal/load/plan !multilang !.",
		"components in child processes and in Go code both use it, so it must not depend on either"},
	{"host/session/...", "... external !host/route !multilang !internal/value/packed !internal/load/plan !.",
		"pure logic: it knows what was written to a child process, and what the process has not answered yet"},
	{"host/child/...", "... !host/child/... !multilang/... !internal/sys/cgroup !internal/sys/forkserver !internal/sys/procgroup !internal/value/packed !internal/sys/clock !internal/sys/backoff",
		"adapters start child processes too, without a host"},
	{"... !host/... !internal/load/launch !internal/load/harness !internal/cli/run !internal/service/pods !cluster/worker !bench/...", "host",
		"workers are made in one place, internal/load/launch, so that a topology runs in the same way everywhere; benchmarks measure the host alone"},
	{"... !internal/cli/run !cluster/worker !internal/cli/app !internal/cli/source !internal/cli/develop !internal/cli/data !internal/cli/sqlshell !internal/cli/storm !local !gstormtest !internal/load/harness !bench/...", "internal/load/launch",
		"only packages that run topologies need it"},
	{"... !internal/cli/app !internal/cli/develop !internal/cli/data !internal/cli/sqlshell !internal/cli/topologies", "internal/cli/run",
		"it implements commands; other programs use local"},
	{"internal/service/pods", "cluster/... !cluster/control !cluster/fsm !cluster/statistics",
		"pods use the scheduler and the counts of a cluster, but no agents"},
	{"internal/cli/run", "connectors/... cluster/...",
		"it runs the topology that it is given, without a cluster"},

	{"... !adapters/flux/... !spec/... !cluster/deploy", "github.com/goccy/go-yaml/...",
		"only Flux files, the list of a cluster's machines and the cases of the protocol's test suite are YAML; everything else is JSON"},
	{"adapters/sqlfile", "... !adapters !internal/sql/job !internal/sql/sample !connectors/codec !connectors/line !stream/sql !internal/value/eventtime !internal/sys/textfile !.",
		"it looks into files as the spouts that will read them do"},
	{"adapters/... !adapters/sqlfile", "... !adapters/... !host/child/... !internal/sys/forkserver !internal/sys/procgroup !internal/gosdk/pluginrpc !internal/sys/textfile !.",
		"an adapter makes descriptions and commands; who runs them doesn't matter"},
	{"... !adapters/... !internal/load/launch !internal/cli/run !cluster/worker !internal/cli/source !internal/cli/develop !internal/cli/data !internal/cli/sqlshell !internal/cli/storm !cmd/... !local/... !gstormtest !bench/...", "adapters/...",
		"a host must not depend on the languages of a topology; only packages that start workers use both"},
	{"plugin/...", "... !plugin/... !internal/gosdk/gotask !internal/storm/bridge !internal/gosdk/pluginrpc !internal/sys/gcfloor !multilang !.",
		"it is compiled into users' programs, which must not contain gstorm itself"},
	{"internal/storm/bridge", "... external !state !internal/value/collection !host/acker !host/progress !internal/value/eventtime !internal/gosdk/gotask !internal/value/packed !multilang !. !internal/sys/backoff",
		"it is also compiled into users' programs"},
	{"internal/storm/node", "... external !internal/storm/bridge !internal/storm/operator !host/child !multilang !.",
		"it runs on Storm's machines, and has to be small"},
	{"internal/storm/operator", "... external !internal/storm/bridge !internal/storm/nimbus !internal/service/functions !host/acker !host/progress !multilang !. !internal/sys/backoff",
		"it runs on Storm's machines, too"},
	{"internal/storm/export", "... external !internal/storm/... !internal/load/plan !.",
		"it gets a topology that was loaded and its files; where they come from doesn't matter"},
	{"internal/storm/nimbus", "... !github.com/apache/thrift/...",
		"it sends what it is given"},
	{"... !internal/cli/storm !cmd/... !internal/storm/...", "internal/storm/node internal/storm/export",
		"only commands have to do with Apache Storm"},
	{"internal/gosdk/gotask", "... external !internal/value/collection !multilang !state !internal/gosdk/guard !internal/gosdk/background !internal/gosdk/cell !internal/value/packed !internal/gosdk/timercall !.",
		"it is compiled into users' programs, which must not contain gstorm itself"},
	{"... !plugin !adapters/goplugin !internal/gosdk/pluginrpc", "github.com/hashicorp/go-plugin/... google.golang.org/grpc/...",
		"everything else treats a component in Go like any other process"},
	{"... !plugin !adapters/goplugin !cluster/consensus", "github.com/hashicorp/go-hclog/...",
		"only HashiCorp's libraries log with it; gstorm uses log/slog"},
	{"internal/gosdk/timercall", "... external !.",
		"it is also compiled into users' programs"},
	{"internal/gosdk/guard/...", "... external",
		"it is also compiled into users' programs"},
	{"state", "... external !internal/value/collection !internal/value/packed !internal/gosdk/cell !internal/value/jsontext",
		"pure logic: it computes with keys and values"},
	{"internal/value/keys", "... external !internal/value/badtuple !internal/value/jsontext !multilang !state !.",
		"pure logic: it gets values and returns their canonical text"},
	{"state/selection", "... external !state !host/route !internal/load/plan !.",
		"pure logic: it gets stored values and returns tasks"},
	{"state/disk/...", "... !state",
		"it stores what it is given"},
	{"stream/...", "... external !internal/sql/job !internal/sql/value !internal/sql/dialect !connectors/basic !connectors/catalog !connectors/expression !internal/value/badtuple !internal/value/eventtime !internal/value/keys !internal/service/standing !stream/... !.",
		"operators must not be able to do more than users' own components"},
	{"connectors/...", "... !connectors/... !internal/value/box !internal/value/jsontext !internal/value/packed !internal/sql/job !internal/sql/dialect !stream/... !internal/value/badtuple !internal/value/eventtime !internal/value/keys !internal/sys/procgroup !internal/sys/textfile !. !internal/sys/backoff",
		"connectors must not be able to do more than users' own components"},
	{"internal/sql/... !internal/sql/job !internal/sql/sample", "... external !internal/sql/... !internal/value/box !internal/value/badtuple !internal/value/eventtime !github.com/cockroachdb/apd/... !github.com/tidwall/btree !.",
		"pure logic: it gets text and rows, and returns plans and changes"},
	{"connectors/board/sheet", "... external",
		"pure logic: it gets values and returns rows"},
	{"... !host/... !adapters/... !connectors/exec !cluster/process !cluster/dependencies !internal/sys/cgroup", "internal/sys/procgroup",
		"only a few packages start processes, so that all processes are ended in the same way"},
	{"... !cmd/...", "connectors/servers",
		"other programs choose the servers that they talk to, so that they do not contain all clients"},
	{"... !connectors/kafka !connectors/codec", "github.com/twmb/franz-go/...",
		"one package talks to Kafka, and one to registries of schemas"},
	{"... !connectors/nats", "github.com/nats-io/...",
		"one package talks to NATS"},
	{"... !connectors/redis", "github.com/gomodule/redigo/...",
		"one package talks to Redis"},
	{"... !connectors/amqp", "github.com/rabbitmq/...",
		"one package talks to RabbitMQ"},
	{"... !connectors/mqtt", "github.com/eclipse/paho.golang/...",
		"one package talks to brokers of MQTT"},
	{"... !connectors/sqlite", "modernc.org/...",
		"one package writes files of SQLite"},
	{"... !connectors/s3 !internal/service/bucket", "github.com/minio/...",
		"one package reads and writes tuples in S3, and one state"},
	{"... !connectors/postgres", "github.com/jackc/...",
		"one package talks to PostgreSQL"},
	{"... !internal/cli/app !internal/cli/source !internal/cli/develop !internal/cli/storm !cmd/... !local/... !gstormtest !bench/...", "connectors/builtin",
		"programs choose the built-in components; everything else gets them as a gstorm.Builtins"},
	{"... !host/transfer !connectors/codec", "github.com/klauspost/compress/...",
		"one package compresses the data between workers, another one decompresses files"},
	{"... !connectors/...", "github.com/expr-lang/... golang.org/x/time/...",
		"only connectors need these libraries"},

	{"cluster/keeper", "... external !cluster/fsm !state !state/disk",
		"it stores commits and has them decided; who makes them doesn't matter"},
	{"cluster/... !cluster/worker !cluster/keeper", "... !cluster/... !internal/load/autoscale !internal/value/hcltext !internal/load/evolve !monitor !monitor/operations !ui !ui/socket !ui/storm !internal/service/functions/... !internal/service/bucket !internal/service/savepoint !internal/service/views !internal/sys/pace !internal/observe/events !internal/observe/exposition !internal/observe/loglevel !internal/service/standing !internal/observe/timeseries !internal/load/plan !internal/observe/stats !internal/observe/traces !internal/observe/latency !internal/sys/cgroup !internal/sys/procgroup !internal/sys/replacefile !internal/sys/textfile !internal/sys/clock !internal/sys/diskspace !internal/observe/loglimit !internal/load/secrets !internal/service/deadletters !state !state/selection !. !internal/sys/backoff",
		"the control plane decides which worker runs where; it never handles tuples"},
	{"cluster/agent/internal/member", "cluster/agent/... !cluster/agent/internal/datadir !cluster/agent/internal/web",
		"all parts of an agent build on it, so it knows none of them"},
	{"cluster/worker", "connectors/... ui/...",
		"it runs the tasks that it is given"},
	{"... !internal/cli/cluster", "cluster/worker",
		"agents start workers as processes, so that workers continue without their agent"},
	{"cluster/worker/leaseclient", "... external !cluster/fsm !cluster/lease !cluster/message !internal/sys/clock !internal/sys/pace !internal/observe/loglevel !internal/service/standing",
		"it decides whether a worker may run; what the worker does doesn't matter"},
	{"cluster/process/...", "... !cluster/fsm !internal/sys/cgroup !internal/sys/procgroup !internal/sys/backoff",
		"it starts processes and ends them; what they do doesn't matter"},
	{"cluster/fsm/... cluster/schedule/... cluster/lease/...", "... external !cluster/fsm !internal/observe/events !internal/observe/loglevel !internal/service/standing !internal/observe/stats",
		"pure logic without input or output, so that tests need no cluster"},
	{"cluster/message/... cluster/leader/...", "... external !internal/observe/events !cluster/fsm !cluster/lease !cluster/control !cluster/internal/replicas !cluster/message !internal/sys/diskspace !internal/sys/backoff",
		"pure logic: it gets questions and reports, and returns answers and decisions"},
	{"cluster/internal/replicas", "... external !cluster/fsm !internal/sys/backoff",
		"pure logic, so that the simulation runs the real decisions"},
	{"cluster/control/...", "... external !cluster/fsm !cluster/schedule !internal/load/plan !.",
		"pure logic, which also uses the types that describe topologies"},
	{"cluster/diff/...", "... external !cluster/fsm !cluster/control !internal/load/plan !internal/load/secrets !.",
		"pure logic: it compares two versions and returns the differences"},
	{"cluster/identity/...", "... external !internal/sys/textfile",
		"security code must stay small enough to be read completely, so it uses only crypto/tls and files"},
	{"cluster/settings/...", "... external !cluster/identity !internal/sys/textfile !.",
		"flags, variables and files with an agent's settings are read by one parser; the command agent defines the flags"},
	{"cluster/deploy/...", "... external !cluster/api !cluster/identity !cluster/settings !internal/sys/textfile !internal/value/hcltext !github.com/goccy/go-yaml/... !.",
		"it uses a cluster through the API like any other client, and doesn't depend on how agents work"},
	{"... !internal/cli/deploy !internal/cli/data !internal/cloud/ec2", "cluster/deploy/...",
		"a cluster must not depend on how it was deployed"},
	{"... !internal/cli/deploy !internal/cloud/...", "internal/cloud/...",
		"nor on where its machines come from"},
	{"... !internal/cloud/aws", "github.com/aws/...",
		"the SDK is large, so one package decides which parts of it are linked"},
	{"internal/cloud/fleet", "... external !cluster/api !cluster/schedule",
		"pure logic, which reads the types of the API"},
	{"cluster/logs/...", "... external !cluster/fsm",
		"it reads and writes lines of logs; who logs them and who reads them doesn't matter"},
	{"... !cluster/blob", "github.com/go-git/...",
		"only bundles use ignore files"},
	{"... !cluster/... !internal/cli/command !internal/cli/source !internal/cli/topologies !internal/cli/inspect !internal/cli/data !internal/cli/cluster !internal/cli/security !internal/cli/deploy !internal/cli/storm !internal/service/pods !internal/cloud/... !e2e/...", "cluster/...",
		"a host gets plans, and must not depend on who makes them"},
	{"... !cluster/gossip", "github.com/hashicorp/memberlist/...",
		"everything else gets the list of members from cluster/gossip"},
	{"... !cluster/consensus", "github.com/hashicorp/raft/... go.etcd.io/bbolt/...",
		"everything else uses the replicated log through cluster/consensus"},

	{"monitor/...", "... external !monitor/... !internal/observe/logattrs !internal/observe/loglevel !internal/service/standing !stream/queries !internal/sys/processes !internal/observe/timeseries !internal/load/plan !internal/observe/stats !internal/observe/traces !internal/observe/otlp !internal/load/secrets !.",
		"it makes documents about a run or a cluster, but must not depend on either; ui handles HTTP"},
	{"monitor/boards", "... external !internal/observe/stats",
		"pure logic: it makes boards from what components report"},
	{"... !cluster/agent/... !cluster/api !cluster/worker !internal/cli/command !internal/cli/topologies !internal/cli/inspect !internal/cli/data !e2e/... !internal/cli/run !internal/service/pods !monitor/... !ui/... !internal/cli/terminal !internal/observe/tapfilter !internal/cloud/ec2", "monitor/...",
		"only what runs topologies or shows them needs documents about them"},
	{"ui/...", "... external !ui/... !monitor/... !internal/observe/loglevel !internal/load/plan !internal/observe/stats !internal/observe/traces !internal/observe/otlp !github.com/gorilla/websocket !.",
		"it answers requests with the documents of monitor, whatever these are about"},
	{"... !cluster/agent/... !internal/cli/run !ui/...", "ui/...",
		"only what answers HTTP requests needs the page and its routes"},

	{"internal/load/plan/...", "... external !.",
		"plain data that hosts and clusters share"},
	{"internal/load/evolve", "... external !internal/load/plan !internal/load/secrets !state !state/selection !stream/join !stream/match !stream/saved !stream/window !.",
		"pure logic: it gets stored values and a plan, and returns what becomes of the values"},
	{"internal/load/autoscale", "... external !internal/load/plan !internal/observe/stats !.",
		"pure logic: it gets a plan and counts, and returns numbers of tasks"},
	{"internal/service/views", "... external !internal/value/collection !internal/service/functions !internal/load/plan !state !github.com/google/btree !.",
		"it reads what is stored; who stores it doesn't matter"},
	{"internal/service/bucket", "... external !internal/sys/backoff !state !state/disk !github.com/minio/... !golang.org/x/sync/...",
		"it mirrors a directory; what runs on it doesn't matter"},
	{"internal/service/savepoint", "... external !internal/service/bucket !internal/load/evolve !internal/load/plan !internal/sys/replacefile !state !state/disk !.",
		"runs, agents and the command line share the file; where its values come from doesn't matter"},
	{"internal/service/standing", "... external !.",
		"plain data that hosts, clusters and programs share"},
	{"internal/service/functions", "... external !.",
		"hosts answer calls and agents pass them on; how a function works doesn't matter to callers"},
	{"internal/load/secrets/...", "... external !internal/load/plan !internal/sys/textfile !.",
		"it finds and removes secrets in configurations and texts; where these are stored doesn't matter"},
	{"internal/observe/latency/...", "... !internal/observe/stats",
		"workers and clusters must compute the numbers from distributions in the same way"},
	{"internal/sys/cgroup", "... external !internal/sys/procgroup !golang.org/x/sys/...",
		"it knows the kernel's files and processes, not components"},
	{"internal/sys/clock/...", "... external !golang.org/x/sys/...",
		"it only returns the time"},
	{"internal/sys/pace internal/sys/backoff", "... external",
		"they only compute intervals"},
	{"internal/observe/events/...", "... external",
		"pure logic: it stores and finds events"},
	{"internal/observe/loglimit/...", "... external",
		"it only decides whether something may be logged"},
	{"internal/sys/textfile/...", "... external !golang.org/x/text/...",
		"it decodes text; what the text means doesn't matter"},
	{"... !internal/sys/textfile !cluster/blob !connectors/web !examples/...", "golang.org/x/text/...",
		"only these packages need other encodings, and other forms of the same characters in file names"},
	{"internal/sys/replacefile/...", "... external",
		"it writes a file, whatever the content is"},
	{"internal/service/deadletters/...", "... external !internal/load/plan !internal/observe/stats !golang.org/x/sys/... !.",
		"hosts, agents and the command line share the file; they decide what happens to its letters"},
	{"internal/observe/stats/...", "... external",
		"plain data that hosts, clusters and programs share"},
	{"internal/observe/traces/...", "... external !internal/observe/stats",
		"it assembles traces from recorded events; where these were recorded doesn't matter"},
	{"internal/observe/timeseries/...", "... external !internal/observe/stats",
		"it stores counts in files and reads them; where the counts come from and who shows them doesn't matter"},
	{"internal/observe/otlp/...", "... !internal/observe/stats !internal/observe/traces",
		"it converts traces to OpenTelemetry's spans; where the traces come from doesn't matter"},
	{"... !internal/observe/otlp", "go.opentelemetry.io/...",
		"everything else uses the traces of package traces"},
	{"internal/observe/exposition/...", "... !internal/observe/exposition/... !internal/observe/stats",
		"it converts counts to the text format of Prometheus; where the counts come from doesn't matter"},
	{"... !internal/observe/exposition/... !internal/sys/processes", "github.com/prometheus/...",
		"everything else uses the counts in a snapshot"},
	{"internal/sys/processes", "...",
		"it reads what the kernel tells about a process; what the process is for doesn't matter"},
	{"internal/observe/logattrs/...", "... external",
		"it collects attributes for log/slog; who logs doesn't matter"},
	{"internal/cli/terminal/...", "... !internal/cli/terminal/... !internal/observe/logattrs !internal/observe/stats !internal/observe/traces !monitor !.",
		"it shows what it is given, wherever that ran"},
	{"internal/load/trial/...", "... external !internal/sys/textfile !.",
		"it makes plain topologies; the caller runs them"},
	{"internal/cli/scaffold/...", "... external",
		"it only writes files; others run what is in them"},
	{"internal/cli/watch/...", "... external !github.com/fsnotify/...",
		"it reports changed files; what they mean doesn't matter"},
	{"... !internal/cli/watch/...", "github.com/fsnotify/...",
		"only one package has to know how editors save files"},
	{"internal/observe/tapfilter", "... external !connectors/expression !internal/load/plan !internal/observe/stats !monitor !.",
		"it compiles expressions to conditions, in the same way wherever a topology runs"},
	{"internal/load/graph/...", "... external !.",
		"it draws descriptions; nothing has to run for that"},

	{"ui/page", "... external",
		"it serves files to browsers; where the numbers on the page come from doesn't matter"},

	{"... !bench/...", "bench/...",
		"benchmarks measure the program, which must not depend on them"},

	{"... !multilang/...", "github.com/json-iterator/...",
		"it differs from encoding/json in details that only the protocol has to handle"},
	{"... !internal/service/functions/distributedrpc !internal/storm/nimbus", "github.com/apache/thrift/...",
		"only Storm's own protocols need it"},
	{"... !connectors/codec", "github.com/twmb/avro/... github.com/twmb/franz-go/pkg/sr/...",
		"one package decodes the messages of all connectors"},
	{"... !multilang/msgpack/... !connectors/codec", "github.com/vmihailenco/...",
		"MessagePack is only another encoding of the protocol and of messages; everything else uses JSON"},
	{"... !internal/cli/app !internal/cli/command !internal/cli/source !internal/cli/develop !internal/cli/topologies !internal/cli/inspect !internal/cli/data !internal/cli/cluster !internal/cli/security !internal/cli/deploy !internal/cli/storm !internal/cli/sqlshell", "github.com/urfave/cli/...",
		"only commands read the command line"},
	{"... !cmd/...", "internal/cli/app",
		"it is the whole program; a group of commands gets what it needs from it as arguments"},
	{"internal/cli/command", "... !internal/cli/terminal !cluster/api !cluster/identity !cluster/settings !internal/observe/stats !monitor !.",
		"all commands and the tests of e2e import it, so it stays small"},
	{"...", "log",
		"log records are structured, and are written with the log/slog logger that the caller provides"},
	{"... !e2e/... !host/hosttest/... !internal/testkit/schematest !internal/testkit/porttest !internal/testkit/cgrouptest !internal/testkit/programtest !internal/testkit/generated !spec/libraries !adapters/adapterstest !connectors/connectortest !gstormtest !monitor/monitortest !ui/uitest !ui/page/pagetest/...",
		"ui/page/pagetest/... github.com/chromedp/... host/hosttest/... internal/testkit/schematest internal/testkit/porttest internal/testkit/cgrouptest internal/testkit/programtest internal/testkit/generated internal/testkit/archtest spec/libraries adapters/adapterstest connectors/connectortest monitor/monitortest ui/uitest testing " +
			"github.com/google/go-cmp/... pgregory.net/rapid github.com/cockroachdb/datadriven github.com/santhosh-tekuri/jsonschema/... " +
			"github.com/rogpeppe/go-internal/... go.uber.org/goleak",
		"tools for tests must not be in the binary"},
}

// match reports whether a list of patterns matches the package with an import path.
func match(patterns, path string) bool {
	matched := false
	for _, pattern := range strings.Fields(patterns) {
		if excluded, ok := strings.CutPrefix(pattern, "!"); ok {
			if matchOne(excluded, path) {
				return false
			}
			continue
		}
		matched = matched || matchOne(pattern, path)
	}
	return matched
}

func matchOne(pattern, path string) bool {
	folder, ours := strings.CutPrefix(path+"/", module+"/")
	if ours {
		path = strings.TrimSuffix(folder, "/")
		if path == "" {
			path = "."
		}
	}
	switch {
	case pattern == "external":
		return !ours && strings.Contains(strings.Split(path, "/")[0], ".")
	case pattern == "...":
		return ours
	case strings.HasSuffix(pattern, "/..."):
		return strings.HasPrefix(path+"/", strings.TrimSuffix(pattern, "..."))
	}
	return path == pattern
}
