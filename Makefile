# Everything below does its own set-up: Go and make are all that a machine needs to have.
SHELL := /bin/sh
GO ?= go
export GO
export PATH := $(shell scripts/path)
# The profile by which the compiler optimises releases and benchmarks. Named default.pgo, it would make every build compile everything twice.
PROFILE := cmd/gstorm/release.pgo
FUZZTIME ?= 60s
FUZZ ?= multilang:FuzzReader multilang:FuzzCanonical multilang:FuzzPacked internal/value/packed:FuzzRow internal/value/jsontext:FuzzDecode internal/value/eventtime:FuzzISO multilang/msgpack:FuzzReader multilang/msgpack:FuzzRoundTrip \
	host/transfer:FuzzReadBatch host/transfer:FuzzReadUpdates host/transfer:FuzzReadFrame cluster/fsm:FuzzDecode cluster/consensus:FuzzDecodeLog cluster/blob:FuzzUnpack \
	cluster/identity:FuzzParseKeys cluster/identity:FuzzParseTokens cluster/settings:FuzzLoad cluster/deploy:FuzzRead cluster/logs:FuzzLine cluster/logs:FuzzRecord \
	host:FuzzSession host/route:FuzzHash state:FuzzKey state/disk:FuzzRead internal/value/entrykey:FuzzOnlyWhatAppendWritesIsParsed .:FuzzReadTopology .:FuzzDecodeValues adapters/flux:FuzzLoad connectors/line:FuzzSplitter connectors/line:FuzzRecords internal/sys/textfile:FuzzText stream/sql:FuzzQueries internal/query/job:FuzzScript
SOAK ?= 1h
CHAOS ?= 1h

.DEFAULT_GOAL := help

.PHONY: help
help: ## show this list
	@awk 'BEGIN {FS = ":.*## "} /^[a-z-]+:.*## / {printf "  make %-12s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

.PHONY: run
run: gstorm ## count the words of a text with the first example
	@scripts/setup ruby
	bin/gstorm run examples/01-word-count/word_count.rb

# A bridge of an earlier build is built too, because gstorm would put the outdated one into jars.
.PHONY: gstorm
gstorm:
	@echo "building bin/gstorm: a few minutes the first time, seconds after that"
	@scripts/go build -o bin/ ./cmd/gstorm $(if $(wildcard bin/gstorm-bridge),./cmd/gstorm-bridge)

.PHONY: build
build: ## build bin/gstorm, and bin/gstorm-bridge, which runs components on Apache Storm
	scripts/go build -o bin/ ./cmd/gstorm ./cmd/gstorm-bridge

.PHONY: release
release: ## the same, optimised by the compiler's profile and without paths of this machine
	scripts/go build -o bin/ -pgo $(PROFILE) ./cmd/gstorm ./cmd/gstorm-bridge

.PHONY: dist
dist: ## build a release in dist/: archives, deb, image, wheel, gem and npm package; PLATFORMS=native for this machine only
	@scripts/dist

# Names of internal/testkit/suites/table.go, which has all suites and what they need.
SUITES =

.PHONY: test
test: ## run the tests of Go and of the three libraries, the examples and one real cluster; SUITES=NAMES adds suites
	@scripts/suites run quick $(SUITES)

.PHONY: test-all
test-all: ## run every test with a fresh seed, for hours; SUITES=NAMES runs only these, and RESUME=1 what the last run has not passed
	@scripts/suites $(if $(RESUME),resume,run $(or $(SUITES),all))

.PHONY: guard
guard: gstorm ## fail if one of six jobs allocates, sends or stores clearly more than recorded; GUARD=-update records it
	@scripts/setup ruby python node
	@scripts/go build -o bin/ ./bench/guard
	scripts/test-env bin/guard $(GUARD)

BASE = HEAD

.PHONY: bench-compare
bench-compare: ## compare the CPU times of these jobs with those of the commit BASE; ROUNDS=N
	@scripts/setup ruby python node
	@scripts/bench-compare "$(BASE)" $(if $(ROUNDS),-rounds $(ROUNDS))

.PHONY: test-ruby
test-ruby: ## run the tests of the Ruby library
	@scripts/setup ruby minitest
	cd adapters/ruby && ../../scripts/test-env ruby -w -Ilib -Itest test/run.rb

.PHONY: test-python
test-python: ## run the tests of the Python library
	@scripts/setup pytest
	libraries=$$(scripts/setup-libraries pytest) && cd adapters/python && \
		GSTORM_TEST_LIBRARIES=$$libraries ../../scripts/test-env $$libraries/pytest/bin/python -m pytest -q -p no:cacheprovider -o faulthandler_timeout=120

.PHONY: test-javascript
test-javascript: ## run the tests of the JavaScript library
	@scripts/setup node
	cd adapters/javascript && ../../scripts/test-env node --test test/*.test.js

# With -trimpath, the examples in Go use the packages that were compiled for gstorm.
.PHONY: test-examples
test-examples: gstorm ## run the examples and compare what they print
	@scripts/setup ruby python node
	@export GOFLAGS="$$($(GO) env GOFLAGS) -trimpath"; for check in examples/*/check; do echo "$$check"; scripts/test-env scripts/go-env $$check || exit 1; done

# Tests whose names begin with TestMakeDocs compare the generated files; with UPDATE_DOCS they write them (internal/testkit/generated).
.PHONY: docs
docs: ## write the generated pages, tables and schemas
	UPDATE_DOCS=1 scripts/go test -vet=off -count=1 -run '^TestMakeDocs' \
		$$(git grep --untracked -l '^func TestMakeDocs' -- '*_test.go' | xargs -n1 dirname | sort -u | sed 's|^|./|')

SITE = bin/site

.PHONY: site
site: ## build the manual as a site with search, in bin/site
	@scripts/setup site
	"$$(scripts/setup-libraries site)/site/bin/python" -m mkdocs build --strict --config-file scripts/site/mkdocs.yml --site-dir "$(abspath $(SITE))"
	@echo "to read it: python3 -m http.server --bind 127.0.0.1 --directory $(SITE)"

.PHONY: screenshots
screenshots: ## make the pictures of the web page: docs/ui
	@scripts/setup chromium
	@mkdir -p docs/ui
	GSTORM_SCREENSHOTS=$(CURDIR)/docs/ui $(GO) test -count=1 -run '^TestScreenshots$$' ./ui/page

.PHONY: lint
lint: lint-scripts lint-sources ## run every linter

.PHONY: lint-sources
lint-sources:
	@scripts/lint-copy lint-go lint-ruby lint-python lint-javascript

LINT_CACHE := $(CURDIR)/bin/lint-cache

.PHONY: lint-go
lint-go: ## golangci-lint with errcheck, go vet, ineffassign, staticcheck and gofmt: .golangci.yml
	GOFLAGS="$$($(GO) env GOFLAGS) -trimpath" GOLANGCI_LINT_CACHE=$(LINT_CACHE)/go \
		scripts/go-env "$$(scripts/setup-libraries golangci-lint)/golangci-lint/bin/golangci-lint" run

.PHONY: lint-javascript
lint-javascript: ## ESLint for the JavaScript library and the web page; TypeScript checks the library, its README's code and the examples
	@scripts/setup current-node npm
	tools=$$(scripts/setup-libraries lint-javascript)/lint-javascript/node_modules && cd adapters/javascript && \
		node $$tools/eslint/bin/eslint.js --cache --cache-strategy content --cache-location $(LINT_CACHE)/eslint/ . && \
		node $$tools/typescript-for-jsdoc/bin/tsc -p . --typeRoots $$tools/@types --incremental --tsBuildInfoFile $(LINT_CACHE)/tsc/library && \
		node $$tools/typescript/bin/tsc -p test --typeRoots $$tools/@types --incremental --tsBuildInfoFile $(LINT_CACHE)/tsc/test-project && \
		cd ../../ui/page && node $$tools/eslint/bin/eslint.js --cache --cache-strategy content --cache-location $(LINT_CACHE)/eslint/ .

# Shell scripts have no ending; those of deploy are parts that get their variables when they are sent to a machine.
.PHONY: lint-scripts
lint-scripts: ## ShellCheck for the shell scripts, yamllint for the YAML files
	@scripts/setup shellcheck yamllint
	git ls-files -z | xargs -0 awk 'FNR == 1 && /^#!.*[\/ ](ba)?sh$$/ {print FILENAME} {nextfile}' | xargs shellcheck -S warning
	shellcheck -S warning -s sh -e SC2154 cluster/deploy/scripts/*.sh cmd/internal/cloud/ec2/user_data.sh
	shellcheck -S warning -s bash cmd/internal/cli/app/completion/gstorm.bash
	git ls-files -z '*.yaml' '*.yml' ':!cluster/deploy/templates' ':!*/chart/templates/*' | xargs -0 yamllint -s -d '{extends: relaxed, rules: {line-length: disable}}'

.PHONY: lint-ruby
lint-ruby: ## RuboCop for the Ruby library
	@scripts/setup rubocop
	rubocop gstorm.gemspec adapters/ruby host/child/storm/ruby

.PHONY: lint-python
lint-python: ## ruff, mypy --strict and pyright on the Python library and the examples
	@scripts/setup python-tools site
	libraries=$$(scripts/setup-libraries python-tools) && cd adapters/python && tools=$$libraries/python-tools/bin && \
		$$tools/ruff check -q . ../../examples && $$tools/ruff check -q --config pyproject.toml ../../e2e/ec2 ../../e2e/notebook ../../bench/sqllogictest ../../scripts/site && \
		$$tools/mypy --cache-dir $(LINT_CACHE)/mypy lib/boot.py lib/gostorm lib/gstorm_boot lib/compat/pystorm lib/compat/streamparse tests/typed \
			../../examples/*/*.py ../../host/child/storm/python ../../bench/sqllogictest && \
		$$tools/mypy --cache-dir $(LINT_CACHE)/site --python-executable $$libraries/site/bin/python ../../scripts/site && \
		$$libraries/pyright/node_modules/.bin/pyright --level error

# Benchmarks that are tests measure a gstorm that is compiled like a release.
PROFILED_BUILD = GOFLAGS="$$($(GO) env GOFLAGS) -trimpath -pgo=$(CURDIR)/$(PROFILE)"

# What the benchmarks run where it can be had; they name what is missing.
.PHONY: bench-setup
bench-setup:
	@for thing in ruby python node cc; do scripts/setup $$thing || true; done

.PHONY: bench
bench: bench-setup ## Nexmark and functions, then compare with Storm, Flink, bytewax, Quix Streams, Redpanda Connect and a bare pipe: two hours, on a machine that does nothing else
	@$(MAKE) --no-print-directory -k -j1 bench-nexmark bench-nexmark-kafka bench-workers bench-functions; status=$$?; $(GO) run ./bench -json bin/bench/bench.json && exit $$status

.PHONY: performance
performance: bench-setup ## measure and write the tables of docs/performance.md: about an hour; TABLES=NAMES and ROUNDS=N for less
	@mkdir -p bin/bench
	scripts/performance $(TABLES)

.PHONY: bench-nexmark
bench-nexmark: ## compare SQL with Flink and DuckDB on Nexmark's queries: NEXMARK=FLAGS
	@mkdir -p bin/bench
	$(GO) run ./bench/nexmark -json bin/bench/nexmark.json $(NEXMARK)

.PHONY: bench-nexmark-kafka
bench-nexmark-kafka: ## five of them from Kafka to Kafka, against Flink: NEXMARK=FLAGS
	$(GO) run ./bench/nexmark -kafka -json bin/bench/nexmark-kafka.json $(NEXMARK)

.PHONY: bench-workers
bench-workers: ## four of them on four workers against one, limited by cgroups: NEXMARK=FLAGS
	$(GO) run ./bench/nexmark -workers 1:1,1:4,4:4 -json bin/bench/workers.json $(NEXMARK)

.PHONY: bench-functions
bench-functions: bench-setup ## what a function in Python or Ruby costs in a flow and in SQL: FUNCTIONS=FLAGS
	$(GO) run ./bench/functions $(FUNCTIONS)

.PHONY: bench-quick
bench-quick: bench-setup ## the same without Java, a short round: 2 minutes
	@mkdir -p bin/bench
	$(GO) run ./bench -quick -json bin/bench/quick.json

.PHONY: bench-scale
bench-scale: bench-setup ## what more tasks, components, bytes and pending trees cost
	@mkdir -p bin/bench
	$(GO) run ./bench -scale -rounds 1 -warm 1s -measure 3s -json bin/bench/scale.json

.PHONY: bench-kills
bench-kills: ## kill gstorm, Flink and Trident at the same moments, and compare the totals: 5 minutes
	@scripts/setup libraries >/dev/null
	@for peer in kafka flink storm; do scripts/setup-libraries $$peer >/dev/null; done
	$(PROFILED_BUILD) GSTORM_BENCH_LIBRARIES=$$(scripts/setup-libraries kafka) $(GO) test -count=1 -v -timeout 60m ./bench/kills

# The compiler optimises by a profile (go doc cmd/go, -pgo): what is hot is inlined more. It need not be of the last commit. In
# a profile are the paths of its program and of the sources, so the program lies at the same place for everybody and has no
# paths of sources in it.
PROFILED := native: state:-state_/tmp/gstorm-profile rb:-split_rb py:-split_py js:-split_js all:-spout_py_-split_py_-count_py go:-split_go storm:-split_storm.py
.PHONY: profile
profile: bench-setup ## record what the compiler optimises releases by: cmd/gstorm/release.pgo
	@mkdir -p bin/profile /tmp/gstorm-profile
	$(GO) build -trimpath -pgo $(PROFILE) -o /tmp/gstorm-profile/load ./bench/load
	@libraries=$$(scripts/setup-libraries) && for run in $(PROFILED); do \
		echo "$$run" && /tmp/gstorm-profile/load -libraries "$$libraries" $$(echo "$${run#*:}" | tr _ ' ') -cpuprofile "bin/profile/$${run%%:*}.pprof" || exit 1; \
	done
	$(GO) build -trimpath -pgo $(PROFILE) -o /tmp/gstorm-profile/ ./cmd/gstorm
	$(GO) run ./bench/nexmark -events 1000000 -write /tmp/gstorm-profile
	cd /tmp/gstorm-profile && for query in q0 q4 q5 q16 q17 q18 q20; do \
		./gstorm run $$query.sql --state $$query --cpuprofile $(CURDIR)/bin/profile/$$query.pprof || exit 1; \
	done
	$(GO) run ./bench/nexmark -events 500000 -mini-batch -write /tmp/gstorm-profile/net
	cd /tmp/gstorm-profile/net && for query in q4 q9 q15 q16 q17 q18 q19; do \
		../gstorm run $$query.sql --state $$query --cpuprofile $(CURDIR)/bin/profile/net-$$query.pprof || exit 1; \
	done
	$(GO) run ./bench/functions -write /tmp/gstorm-profile
	cd /tmp/gstorm-profile && for job in py.sql flow.py csv.sql q4.sql q5.sql q17.sql; do \
		GOMAXPROCS=8 ./gstorm run $$job --state $$job.state --cpuprofile $(CURDIR)/bin/profile/$$job.pprof || exit 1; \
	done
	$(GO) run ./bench/guard -write /tmp/gstorm-profile/guard
	cd /tmp/gstorm-profile/guard && for job in wc.rb state.rb state.py; do \
		../gstorm run $$job --state $$job.state --cpuprofile $(CURDIR)/bin/profile/$$job.pprof && rm out.txt || exit 1; \
	done
	$(GO) tool pprof -proto bin/profile/*.pprof > bin/profile/merged && mv bin/profile/merged $(PROFILE)
	rm -r /tmp/gstorm-profile

.PHONY: bench-micro
bench-micro: ## measure parts: hot path, start, memory, throughput
	@scripts/setup ruby
	$(GO) test -run '^$$' -bench . -benchmem ./multilang ./host/acker ./host/progress ./host/route ./host/transfer ./stream/window
	$(PROFILED_BUILD) $(GO) test -run '^$$' -bench . -benchtime 5x -p 1 ./e2e/...

.PHONY: fuzz
fuzz: ## fuzz what reads bytes, and sessions: FUZZ=FOLDER:TARGET, each for FUZZTIME
	@for target in $(FUZZ); do \
		echo "$$target, $(FUZZTIME)"; \
		scripts/go test -vet=off -run '^$$' -fuzz "^$${target#*:}\$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 20x "./$${target%:*}" || exit 1; \
	done

.PHONY: test-servers
test-servers: ## kill servers under load again and again, and test with a real Kafka, OpenSearch and ClickHouse: 15 minutes
	@scripts/setup servers libraries >/dev/null
	GSTORM_TEST_KAFKA=$$(scripts/setup-libraries kafka)/kafka/lib GSTORM_TEST_KILLS=15 GSTORM_TEST_BATCH_SERVERS=1 scripts/go test -vet=off -count=1 -p 4 -timeout 60m ./connectors/...
	GSTORM_TEST_KAFKA=$$(scripts/setup-libraries kafka)/kafka/lib scripts/go test -vet=off -count=1 -timeout 20m -run '^TestBalances|^TestSQLOnRealKafka|^TestRandomEditsWithKafka' ./e2e/cluster ./e2e/rebuild

.PHONY: test-kubernetes
test-kubernetes: ## build images and test them on a real Kubernetes with S3, Kafka and PostgreSQL: 10 minutes; needs root on Debian
	@scripts/setup cc iproute servers libraries kubernetes >/dev/null
	GSTORM_TEST_KUBERNETES=$$(scripts/setup-libraries kafka) scripts/go test -vet=off -count=1 -v -timeout 60m ./e2e/kubernetes $(TESTFLAGS)

.PHONY: test-nomad
test-nomad: ## test the jobs on a real Nomad with four clients and S3: 12 minutes; needs root
	@scripts/setup iproute ruby python >/dev/null
	GSTORM_TEST_NOMAD=$$(scripts/setup-libraries nomad)/nomad/conda/bin scripts/go test -vet=off -count=1 -v -timeout 30m ./e2e/nomad $(TESTFLAGS)

.PHONY: soak
soak: ## let components misbehave for SOAK, and see that nothing is lost or grows
	@scripts/setup libraries >/dev/null
	rm -rf bin/soak
	SOAK=$(SOAK) SOAK_DIR=$(CURDIR)/bin/soak GSTORM_TEST_LIBRARIES=$$(scripts/setup-libraries) \
		$(GO) test -count=1 -timeout 0 -v -run '^Test(Soak|CountsAreExact)$$' ./e2e/faults

.PHONY: soak-tables
soak-tables: ## keep tables through late rows, migrations and kills for SOAK, and report their memory
	@scripts/setup ruby servers
	$(GO) test -count=1 -timeout 0 -v -run '^TestSoakOfTables$$' ./e2e/copies -soak.for $(SOAK)

.PHONY: chaos
chaos: ## lose machines, networks and disks of whole clusters, for 30 minutes and then CHAOS; needs root. CHAOS_LOGS=DIR keeps the logs
	@scripts/setup ruby iproute servers
	$(GO) test -count=1 -timeout 0 -v ./cluster/chaos -long -mixed $(CHAOS)

.PHONY: clean
clean: ## remove what was built
	rm -rf bin dist adapters/javascript/bin adapters/ruby/libexec
