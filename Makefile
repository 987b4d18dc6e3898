# Run 'make help' for the list of targets. It prints the text after "##" on each target's line.

GO ?= go

# Every target, and every test that runs the go command, uses the build configuration of the packages.
# A second configuration would compile everything twice.
export CGO_ENABLED = 0
export GOFLAGS := $(filter-out -trimpath,$(shell $(GO) env GOFLAGS)) -trimpath
export GO

# SEED selects the random inputs and faults of the tests. It is fixed, so that every run gives the same verdict.
# Try others with 'make test SEED=2'. SEED must not be 0.
SEED ?= 1
export SEED

# Each target selects its own tests. A tier from the caller's environment would skip some of them silently.
unexport GPCS_TEST_TIER

# The commits of the earlier releases with which gpcs must stay compatible, oldest first.
RELEASES ?= $(shell grep -o '^[0-9a-f]\+' test/releases/releases.txt | paste -sd ,)
VERSION ?= $(shell sed -n 's/^var Version = "\(.*\)"/\1/p' internal/base/version/release.go)
NODES ?= 5
FROM ?= 0

# TIER and KIND select a variant of a target. Only the command line sets them, not the environment.
TIER = fast
KIND =
# $(call one-of,VARIABLE,VALUES) is the value of VARIABLE. It stops make if that value is neither empty nor in VALUES.
one-of = $(if $(filter-out $(2),$($(1))),$(error $(1)=$($(1)) is not valid for 'make $@'; use one of: $(2)),$($(1)))

.PHONY: $(shell sed -n 's/^\([a-z][a-z-]*\):.*/\1/p' Makefile)

##@ Build and install

build: ## Build gpcs, gpcsd and gpcs-pam in bin/
	scripts/build bin

help: ## List the targets
	@awk -F ':.*## ' '/^##@/ { printf "\n%s\n", substr($$0, 5) } /^[a-z-]+:.*## / { printf "  %-19s %s\n", $$1, $$2 }' Makefile

setup: ## Install nginx and the resource agents for the demo and the tests (root)
	scripts/setup

demo: setup build ## Show a failover on three sandbox nodes (root)
	$(GO) run ./test/e2e/demo

man: build ## Generate the manual pages in bin/man
	$(GO) run ./packaging/man bin/man

# With DESTDIR, these targets change only the files below that directory.
PREFIX ?= /usr
install: build man ## Install a node's programs and units below PREFIX, and create its user (root, or DESTDIR)
	$(GO) run ./packaging/licenses -out bin/licenses/gpcs ./cmd/...
	packaging/source/manage install '$(DESTDIR)' '$(PREFIX)' bin

uninstall: ## Remove what install has put below PREFIX, and keep the configuration and data (root, or DESTDIR)
	packaging/source/manage uninstall '$(DESTDIR)' '$(PREFIX)'

dist: ## Create the source archive in dist/, which builds without Git and without a network
	packaging/source/archive $(VERSION) dist

ARCH ?= amd64 arm64
# SIGNING_KEY names the GnuPG key that signs the repositories. Without it, they are unsigned.
packages: ## Build the deb and rpm packages for ARCH in dist/, and their repositories in dist/repo
	scripts/setup packaging
	packaging/build $(VERSION) $(ARCH)

release: ## Build the packages, repositories, source archive, checksums and list of dependencies in dist/release
	scripts/setup packaging
	packaging/release $(VERSION) dist/release $(ARCH)

check-release: ## Build the release twice, in different directories, and check that the files are identical
	scripts/setup packaging
	packaging/reproduce $(VERSION) dist/reproduce $(ARCH)

clean: ## Remove bin/ and dist/
	rm -rf bin dist

##@ Test

unit: ## Run the fast tier of the unit tests, without root and without installing anything
	@scripts/test unit

test: ## Run the unit, whole-node and web UI tests of TIER=fast, slow or full (root for all of them)
	@scripts/test $(call one-of,TIER,fast slow full)

# An existing GPCS_STACK_ROOT is used as it is. Otherwise the root is created in STACK_ROOT.
STACK_ROOT = $(or $(GPCS_STACK_ROOT),/var/lib/gpcs-test/debian13)
setup-full: ## Install all optional programs and the real stack (root, Debian)
	scripts/setup all
	scripts/stack-root '$(STACK_ROOT)'

test-full: setup-full ## Install all optional programs and the real stack, then run every test (root, Debian)
	GPCS_STACK_ROOT='$(STACK_ROOT)' scripts/test full -releases $(RELEASES)
	$(MAKE) lab

# ROLES is the directory with the checkouts for 'make roles'. See "Qualify a commit" in test/README.md.
# The runner replaces the shell, so that it receives the signals that make forwards. 'go run' would not pass them on.
ROLES ?= ..
qualify: ## Run or continue all suites on this commit, or repeat SUITES, and write a table of the results (root, Debian)
	@$(GO) build -o bin/qualify ./test/qualify
	@GPCS_STACK_ROOT='$(STACK_ROOT)' ROLES='$(ROLES)' exec bin/qualify $(SUITES)

cover: ## Check the statement coverage of the CLI's cluster, history and tools directories
	@scripts/cover

race: ## Run the race detector on the packages that start goroutines
	@scripts/test race

# actionlint would also run shellcheck and pyflakes if they are installed, and its result would depend on the host.
lint: ## Run gofmt, go vet, staticcheck, actionlint, tsc and ESLint
	@unformatted=$$(gofmt -l $$(git ls-files '*.go')); \
	if [ -n "$$unformatted" ]; then echo "not formatted, run gofmt -w:"; echo "$$unformatted"; exit 1; fi
	$(GO) vet ./...
	$(GO) tool staticcheck ./...
	$(GO) tool -modfile=.ci/tools.mod actionlint -shellcheck= -pyflakes=
	scripts/lint-web

# packaging/verify-units also prints each unit's exposure score, from 0 (best) to 10.
# SELINUX_POLICIES lists built SELinux policies to test with; see test/lab/vmlab/README.md.
lint-packages: ## Check the packages in dist/repo with lintian, rpmlint and systemd-analyze
	lintian --allow-root --fail-on error dist/repo/apt/*.deb
	rpmlint -r packaging/rpm/rpmlintrc dist/repo/dnf/*.rpm
	packaging/verify-units
	packaging/verify-selinux
	packaging/verify-rpm
	packaging/verify-deb

# This checks the commands, options, routes, outputs and stored files of the releases. It then builds each release and
# upgrades a cluster from it on all nodes at once. From the last release it also upgrades node by node: with the stored
# data, with watchdogs, with PostgreSQL, and with 16 nodes.
compat: setup ## Check compatibility with RELEASES and upgrade from them (root)
	$(GO) test -count=1 -v -run Released ./internal/cli ./internal/server ./internal/cib/store ./internal/cluster
	$(GO) test -count=1 -timeout 30m -v -run 'StoredByARelease|UpgradeFromReleases' ./test/e2e -args -releases $(RELEASES)

# The tests cover the tutorial, reboots, units and upgrades. LAB_SUITE=trixie selects Debian 13.
lab: ## Test the packages on containers that run systemd (root, Debian)
	scripts/setup packaging
	packaging/build $(VERSION) $(shell $(GO) env GOARCH)
	$(GO) test -v -count=1 -timeout 4h ./test/lab -args -lab

# CHECKOUT is a checkout of ha_cluster, ansible.ha-cluster-pacemaker or puppet-corosync. test/lab/roles/run lists the steps
# for ONLY.
roles: ## Run the automation in CHECKOUT and its own tests in the lab (root, Debian)
	scripts/setup packaging
	packaging/build $(VERSION) $(shell $(GO) env GOARCH)
	test/lab/roles/run '$(CHECKOUT)' $(ONLY)

# SELINUX_POLICIES lists built SELinux policies to test with; see test/lab/vmlab/README.md.
vmlab: ## Test the deb on virtual machines, with all or some SCENARIOS (root, Debian 12)
	scripts/setup packaging
	packaging/build $(VERSION) amd64 arm64
	VMLAB_DEB='$(CURDIR)/dist/gpcs_$(VERSION)-1_amd64.deb' test/lab/vmlab/run $(SCENARIOS)

##@ Simulate, inject faults and fuzz

# Each seed, starting at FROM, is one run of a cluster on a virtual clock. One run in 50 has resources, agents and fence
# devices, and one in 100 has many slow or failing resources. Process groups are simulated separately.
# MIX sets the weight of each kind of run: MIX=release SEEDS=20000 includes 2,000 runs with remote nodes and 4,000 other
# runs with resources.
# KIND=fencing simulates small clusters with fencing faults instead: devices that fail, lie, are slow or are unreachable,
# lost responses, the loss of the DC during fencing, and a split brain of two nodes.
SEEDS ?= 1000
sim: ## Simulate SEEDS clusters with random faults, or with those of KIND=fencing
	$(if $(call one-of,KIND,fencing),,$(GO) test -count=1 -timeout 1h -run '^TestOrder$$' ./internal/cluster/cpg -args -seeds $(SEEDS) -from $(FROM))
	$(GO) run ./test/safety/sim $(KIND:%=-%) -seeds $(SEEDS) -from $(FROM) $(if $(MIX),-mix $(MIX))

BASE ?= HEAD
same-traces: SEEDS = 500
same-traces: ## Check that SEEDS simulated clusters behave exactly as at the commit BASE
	scripts/same-traces '$(BASE)' $(SEEDS)

# MUTANTS selects mutants by name or pattern, as in MUTANTS='view-* fencer-no-delays'. Without it, the simulator's own
# switches are checked too.
sim-mutants: ## Break one safety rule at a time and check that a test fails (root for all of them)
	[ "$$(id -u)" != 0 ] || scripts/setup pg_ctlcluster
	set -f; $(GO) run ./test/safety/mutants $(MUTANTS)
	$(if $(MUTANTS),,$(GO) run ./test/safety/sim -mutants -seeds 5000)

models: ## Check the Promela models of the membership lease and CIB precedence with spin
	scripts/setup spin gcc
	test/safety/models/check

# SETUP is all, or a comma-separated list of set-ups that run in parallel: bmc, disk, qdevice, qdevice-watchdog,
# watchdog, tie-breaker, token, unfenced. NODES overrides the size of watchdog and unfenced. The history of a failed
# run is kept.
SETUP ?= unfenced
MINUTES ?= 5
nemesis: build ## Inject faults into sandbox clusters for MINUTES and check the history (root)
	scripts/setup tc
	$(GO) run ./test/safety/nemesis -setup $(SETUP) -minutes $(MINUTES) $(if $(filter file,$(origin NODES)),,-nodes $(NODES))

# ARGS=-witness selects two nodes with a quorum device.
FAULTS ?= 30
nemesis-postgresql: build ## Inject FAULTS into a PostgreSQL cluster and check the clients' commits (root)
	scripts/setup pg_ctlcluster
	$(GO) run ./test/safety/nemesis/postgresql -faults $(FAULTS) $(ARGS)

nemesis-consumers: ## Change the primary ROUNDS times under pgBackRest, pg_receivewal and a subscriber, and restore it (root, Debian)
	scripts/stack-root '$(STACK_ROOT)'
	GPCS_STACK_ROOT='$(STACK_ROOT)' $(GO) test ./test/safety/nemesis/consumers -v -timeout 3h -rounds $(or $(ROUNDS),30) -restores 5 $(ARGS)

nemesis-verdict: build ## Inject FAULTS, and compare the verdicts and messages with real clients (root)
	scripts/setup pg_ctlcluster
	$(GO) run ./test/safety/nemesis/verdict -faults $(FAULTS) $(ARGS)

nemesis-files: build ## Cut the power after each step of a copy of files, and check the files (root)
	$(GO) run ./test/safety/nemesis/files

explore: ## Run the simulator and whole daemons on fresh seeds for MINUTES, and keep the traces of failures
	GO='$(GO)' scripts/explore $(MINUTES) dist/explore

# The CIB before each mispredicted step is saved in the directory KEEP, if it is set.
STEPS ?= 500
check-plan: setup ## Compare 'pcs plan' with the result of STEPS random commands and node losses (root)
	$(GO) test -count=1 -v -timeout 1h -run '^TestPlan_PredictsRandomSteps$$' ./test/e2e \
		-args -seed $(SEED) -plan-steps $(STEPS) -plan-keep '$(KEEP)'

# A failing input is saved in its package's testdata directory.
FUZZTIME ?= 1m
fuzz: ## Fuzz each network and file parser for FUZZTIME
	@for f in $$(grep -rl --include='*_test.go' '^func Fuzz' internal test); do \
		for name in $$(sed -n 's/^func \(Fuzz[A-Za-z0-9_]*\).*/\1/p' $$f); do \
			echo "$$name ($$(dirname $$f))"; \
			$(GO) test -run '^$$' -fuzz "^$$name\$$" -fuzztime $(FUZZTIME) ./$$(dirname $$f) || exit 1; \
		done; \
	done

# At the end, the web UI must show the same state as pcs status.
CHANGES ?= 100
soak-web: ## Keep the web UI open during CHANGES random changes and node failures (root)
	scripts/setup chromium
	$(GO) test -count=1 -v -timeout 1h -run '^TestSoak_OpenTabStaysCurrent$$' ./test/e2e/web -args -changes $(CHANGES) -seed $(SEED)

##@ Compare with recordings of the real stack (in ../shared or GPCS_RECORDINGS)

parity: ## Compare the scheduler with Pacemaker's recorded decisions
	$(GO) test -count=1 -v -run '^TestParity$$' ./test/compare/parity -args -list

parity-cli: ## Replay the recorded calls of pcs and the Pacemaker tools
	$(GO) test -count=1 -v -run '^TestRecordedCalls$$' ./test/compare/pcscorpus ./test/compare/clicorpus

# FILES lists files with calls and configurations to record. RERECORD is a pattern for existing recordings to repeat.
# Set GPCS_RECORDINGS to OUT to use the new recordings in parity and parity-cli.
record: ## Record the installed pcs and Pacemaker in the directory OUT
	$(GO) run ./test/compare/record -out '$(OUT)' $(if $(RERECORD),-rerecord '$(RERECORD)') $(FILES)

##@ Compare with the installed real stack

# The inputs are modified recordings and generated clusters.
INPUTS ?= 300
compare-scheduler: ## Compare the scheduler with that in GPCS_STACK_ROOT on INPUTS new inputs (root)
	$(GO) run ./test/compare/schedcompare -n $(INPUTS) -seed $(FROM)
	$(GO) run ./test/compare/schedcompare -n $(INPUTS) -seed $(FROM) -generate

compare-tools: build ## Compare the options of the Pacemaker tools with those in GPCS_STACK_ROOT (root)
	$(GO) run ./test/compare/toolcompare $(ARGS)

# KIND=grammar, the default, generates the commands. KIND=variants changes one or two arguments of recorded commands. Both
# compare the exit status, the output and the CIB. KIND=shuffled shuffles arguments and compares the exit status.
# KIND=speed compares the run times.
PCS ?= /usr/sbin/pcs
PYTHON ?= /usr/bin/python3
CALLS ?= 500
pcs-test-grammar = Grammar
pcs-test-variants = Variants
pcs-test-shuffled = ScrambledArguments
pcs-test-speed = Speed
pcs-test = TestComparePCS_$(pcs-test-$(or $(call one-of,KIND,grammar variants shuffled speed),grammar))
compare-cli: ## Compare gpcs with PCS on CALLS commands of KIND=grammar, variants, shuffled or speed
	$(GO) test -count=1 -v -timeout 1h -run '^$(pcs-test)$$' ./test/compare/pcscorpus \
		-args -pcs $(PCS) -python '$(PYTHON)' -calls $(CALLS) -seed $(SEED)

# KIND=timed checks that gpcs stops and fences no more than Pacemaker after timed faults. KIND=fencing compares
# recoveries with slow and failing fence devices.
SEQUENCES ?= 30
twin-flags-timed = -timed -steps 5 -parallel 2
twin-flags-fencing = -fencing -steps 3 -parallel 2 -attempts 3
ifeq ($(KIND),)
twin: FROM = 200
endif
twin: build ## Run SEQUENCES of faults on gpcs and the stack in GPCS_STACK_ROOT; also KIND=timed or fencing (root)
	$(GO) run ./test/compare/twin $(twin-flags-$(call one-of,KIND,timed fencing)) -from $(FROM) -seeds $(SEQUENCES)

# The scripts are generated configurations, joins and node losses.
SCRIPTS ?= 660
vqsim: ## Compare the quorum calculation with corosync-vqsim on SCRIPTS scripts
	cd internal/cluster/quorum && VQSIM_SCRIPTS=$(SCRIPTS) $(GO) test -count=1 -parallel 6 -timeout 1h -run '^TestAgainstVotequorum$$'

##@ Benchmark

# 'go doc ./test/bench' lists the names for ONLY. The benchmark engine needs neither root nor nginx. The benchmarks agent
# and ipmi need ipmitool, openipmi and fence-agents.
bench: $(if $(filter-out engine,$(or $(ONLY),all)),setup) build ## Run the cluster and Go benchmarks, or ONLY some cluster benchmarks (root)
	$(GO) run ./test/bench $(ONLY)
	$(if $(ONLY),,$(GO) test -run '^$$' -bench . -benchtime 200ms ./internal/...)

bench-large: setup build ## Measure clusters of 32 nodes, 300 remote nodes and 2,000 resources (root)
	$(GO) run ./test/bench cycles starts failover-500 remotes

bench-files: build ## Measure the copying and watching of a resource's files, next to rsync (root)
	scripts/setup rsync
	$(GO) run ./test/bench files files-memory files-watch

# This prints the tables of docs/reference/performance.md. ARGS holds options, and patterns that select cells; see
# 'go doc ./test/bench/compare'.
bench-compare: build ## Compare gpcs with Pacemaker, keepalived and the last release, ROUNDS times (root, Debian)
	@scripts/stack-root '$(STACK_ROOT)'
	@scripts/setup packaging >&2
	@packaging/build $(VERSION) $(shell $(GO) env GOARCH) >&2
	@GPCS_STACK_ROOT='$(STACK_ROOT)' $(GO) run ./test/bench/compare -rounds $(or $(ROUNDS),5) $(ARGS)

# This uses 16 nodes and 200 resources. It measures the time to the first view, the bytes transferred, and the node's
# CPU use while the web UI is idle.
bench-web: ## Measure the load time and cost of the web UI (root)
	scripts/setup chromium
	$(GO) run ./test/e2e/web/cost

##@ Documentation

# Each screen is captured in light mode, in dark mode and at phone size. KIND=readme updates only docs/web-ui.webp.
RESOURCES ?= 9
screenshots: ## Capture the web UI with NODES nodes and RESOURCES resources in shots/, or for KIND=readme (root)
	scripts/setup chromium
	$(GO) run ./test/e2e/web/shots $(if $(call one-of,KIND,readme),-card docs/web-ui.webp,-nodes $(NODES) -resources $(RESOURCES))
