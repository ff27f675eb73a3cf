package main

// The lists below have words, separated by spaces. A package is named by its directory, and DIR/... is the directory with all below it.

// table has the suites in the order in which they start, the longest first, and those that run alone last. A package belongs to the
// first suite of each level that matches it, and runs only in the chosen suite of the highest level.
var table = []suite{
	{
		name: "unit", level: quick, packages: "host internal/query/job connectors/kafka internal/load/launch ...", except: onlySlow + " " + notQuick,
		flags: "-short -skip " + notQuickTests, setup: "ruby python node duckdb",
	},
	{name: "one-cluster", level: quick, packages: "e2e/operations", flags: "-short -run ^TestOneCluster$", setup: "ruby python node"},
	{
		name: "go", level: gate, packages: "cmd/clitest host spec e2e/operations internal/query/job e2e/manual connectors/kafka ...", except: onlySlow + " e2e/corpus",
		flags: "-short", setup: everyTool,
	},
	{name: "python", level: quick, targets: "test-python", setup: "pytest"},
	{name: "lint", level: gate, targets: "lint", limit: slowLimit, setup: "libraries golangci-lint rubocop python-tools site shellcheck yamllint"},
	{name: "javascript", level: quick, targets: "test-javascript", setup: "node npm"},
	{name: "ruby", level: quick, targets: "test-ruby", setup: "ruby minitest"},
	{name: "examples", level: quick, targets: "test-examples", setup: "ruby python node"},
	{name: "corpus", level: gate, packages: "e2e/corpus", flags: "-short", setup: "ruby python node"},
	{name: "guard", level: gate, targets: "guard", setup: "ruby python node"},

	{name: "host", level: slow, packages: "host host/child host/commit host/...", setup: "libraries"},
	{name: "ec2", level: slow, packages: "e2e/ec2", setup: "libraries iproute moto sshd"},
	{name: "browser", level: slow, packages: "ui/...", setup: "libraries chromium nginx"},
	{name: "cli", level: slow, packages: "cmd/clitest cmd/internal/cli/...", setup: "libraries rspec pytest duckdb"},
	{name: "clusters", level: slow, packages: "e2e/cluster", setup: "libraries duckdb iproute servers sshd bundler"},
	{name: "packages", level: slow, packages: "e2e/dist", setup: "libraries packaging dpkg buildah bundler interpreters"},
	{name: "protocol", level: slow, packages: "spec e2e/endings multilang/... adapters/...", setup: "libraries"},
	{name: "rails", level: slow, packages: "e2e/rails", setup: "libraries rails bundler"},
	{name: "faults", level: slow, packages: "e2e/faults internal/service/bucket", setup: "libraries iproute servers"},
	{
		name: "servers", level: slow, setup: "libraries duckdb pyarrow protobuf servers",
		packages: "connectors/mysql e2e/copies connectors/amqp connectors/nats connectors/postgres connectors/redis connectors/mqtt",
	},
	{name: "jobs", level: slow, packages: "internal/testkit/randomjobs state/disk state/... internal/load/... internal/model/... internal/spill/... gstormtest", setup: "libraries"},
	{name: "rebuild", level: slow, packages: "e2e/rebuild", setup: "libraries duckdb servers"},
	{name: "connectors", level: slow, packages: "connectors/kafka connectors/s3 connectors/...", setup: "libraries duckdb pyarrow protobuf"},
	{name: "chaos", level: slow, packages: "cluster/chaos", setup: "libraries iproute servers"},
	{name: "control", level: slow, packages: "cluster/dependencies cluster/clustertest cluster/...", setup: "libraries bundler"},
	{name: "operations", level: slow, packages: "e2e/operations monitor/... internal/observe/... internal/service/exposition internal/service/otlp", setup: "libraries storm prometheus sparse"},
	{name: "sql", level: slow, packages: "internal/query/job internal/query/... internal/sql/... stream/... bench/nexmark bench/functions", setup: "libraries duckdb tpch servers"},
	{name: "storm", level: slow, packages: "e2e/storm", setup: "libraries storm"},
	{name: "notebook", level: slow, packages: "e2e/notebook e2e/preload", setup: "libraries notebook minilm"},
	{name: "recipes", level: slow, packages: "e2e/recipes", setup: "libraries minitest servers"},
	{name: "rest", level: slow, packages: "bench/load ...", except: "e2e/corpus", setup: everyTool},
	{
		name: "postgresql-18", level: again, packages: "connectors/postgres e2e/copies e2e/recipes internal/sql/planner",
		prefix: "scripts/with postgresql=18", setup: "libraries minitest duckdb servers",
	},
	{name: "ruby-3.4", level: again, targets: "test-ruby", prefix: "scripts/with ruby=3.4"},
	{name: "python-3.9", level: again, targets: "test-python", prefix: "scripts/with python=3.9"},
	{name: "node-18", level: again, targets: "test-javascript", prefix: "scripts/with nodejs=18"},
	// Some of its tests are not compiled with the race detector.
	{name: "rights", level: again, packages: "cluster/agent", setup: "libraries"},
	// It keeps all cores busy, and starves the suites beside it until their own deadlines pass.
	{name: "corpus-matrix", level: slow, packages: "e2e/corpus", prefix: "env GSTORM_CORPUS=all", alone: true, setup: "ruby python node"},
	// Counts of inputs, under a minute each. With a duration, the fuzzer of Go 1.26 fails at times on its own deadline (go.dev/issue/75804).
	{name: "fuzz-reader", level: slow, targets: "fuzz FUZZTIME=200000x FUZZ=multilang:FuzzReader", alone: true},
	{name: "fuzz-session", level: slow, targets: "fuzz FUZZTIME=8000x FUZZ=host:FuzzSession", alone: true},
}

const everyTool = "libraries site rspec minitest pytest python-tools duckdb pyarrow protobuf prometheus"

// onlySlow has the packages that need servers, root or many minutes, and the tests of long benchmarks.
const onlySlow = `bench/functions bench/kafka bench/kills bench/nexmark e2e/bench
	e2e/copies e2e/cluster e2e/dist e2e/ec2 e2e/faults e2e/kubernetes e2e/nomad e2e/notebook e2e/preload e2e/rails e2e/rebuild e2e/recipes e2e/storm
	cluster/chaos ui/page connectors/amqp connectors/mqtt connectors/mysql connectors/nats connectors/postgres connectors/redis`

// notQuick has the packages that make test leaves to the gate, because they start hundreds of processes.
const notQuick = "bench/... cmd/clitest e2e/... spec"

// notQuickTests matches the tests that make test leaves to the gate, because they do the same, or need more than DuckDB installed.
const notQuickTests = "^Test(Conformance$|Libraries(CountWords|ThatNeverAck|Batch)|MessagePackNeedsTwo|Streamparse|AgainstPython|PublicFiles|.*Pyarrow)"

// pure never gets the race detector: these packages have no goroutines, or their tests only drive other programs.
const pure = `adapters/flux adapters/javascript adapters/python adapters/ruby bench/functions bench/guard bench/kafka bench/kills bench/nexmark spec
	cluster/backup cluster/control cluster/diff cluster/fsm cluster/internal/replicas cluster/leader cluster/lease cluster/schedule cluster/settings cluster/statistics
	connectors/board/sheet connectors/catalog connectors/internal/columnar connectors/internal/protobuf connectors/parquet
	e2e/bench e2e/copies e2e/corpus e2e/dist e2e/ec2 e2e/endings e2e/kubernetes e2e/manual e2e/nomad e2e/notebook e2e/rails e2e/rebuild e2e/recipes e2e/released
	host/acker host/commit host/progress host/retry host/route host/session
	host/internal/ending host/internal/redelivery host/internal/report host/internal/sink host/internal/stored host/internal/tree
	cmd/internal/cli/app cmd/internal/cli/cluster cmd/internal/cli/deploy/workload cmd/internal/cli/develop cmd/internal/cli/scaffold cmd/internal/cli/source cmd/internal/cloud/fleet
	internal/load/autoscale internal/load/evolve internal/load/graph internal/model/plan internal/model/typing internal/observe/alerts internal/observe/events internal/observe/stats
	internal/service/rights internal/query/job internal/sql/operator internal/sql/value internal/storm/export internal/sys/backoff internal/sys/textfile
	internal/testkit/apitest internal/testkit/archtest internal/value/base64text internal/value/jsontext internal/model/keys internal/value/packed internal/model/typed
	monitor/boards state state/selection`

// large gets the race detector only in slow suites. The goroutines of these tests drive other programs, or run random cases side by side.
const large = "bench/load cluster/agent cluster/clustertest cluster/deploy cmd/clitest e2e/operations internal/testkit/randomjobs internal/testkit/suites"
