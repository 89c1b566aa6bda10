# Everything a developer types. Each recipe calls a script or a CMake preset; the rest is there.
#   make run       build, start three servers in ./var and show what to try (ARGS=… go to `pando dev`)
#   make test      the unit tests, the two promises, and one pass through each feature on real servers
#   make check     what CI runs: that, and the tests of what you have changed
#   make list      the suites and their parts. CONTRIBUTING.md describes them
#   make test-all  every suite, for hours
#   make format    lay out C++ and Go
#   make docs      serve the manual as a site
#   make package   a .deb, a tarball and a wheel
#   make clients   the CLI, and the stubs and packages of other languages
#   make mashup    the example application of examples/mashup
#   make bench     the benchmarks of Pando alone (ARGS=… go to scripts/bench)
#   make compare   the shipped programs, also beside ZooKeeper and etcd, into docs/benchmarks.md; over an hour

# `make SUITE/PART` runs one part, and `make SUITE` all of them. With a variable that chooses tests, it runs only the first.
LANGUAGES := python go java node rust cpp
PARTS := lint test \
  $(addprefix test-long/,e2e go doctor console mashup) \
  $(addprefix test-clients/,$(LANGUAGES) histories install) \
  $(addprefix test-upgrade/,servers programs) \
  $(addprefix test-deploy/,chart servers backups alerts kubernetes) \
  $(addprefix test-package/,deb hosts image grpc newcomer) \
  $(addprefix compat/,zookeeper convert kerberos apps) \
  $(addprefix cluster/,faults operators soak) \
  $(addprefix sim/,seeds successions crash-points careless-operator mutants) \
  $(addprefix sanitize/,checks fuzz)
SUITES := lint test test-long test-clients test-upgrade test-deploy test-package compat cluster sim sanitize
parts = $(if $(ARGS)$(SUBJECT)$(RUN)$(SEED)$(KIND),$(firstword $(filter $1/%,$(PARTS))),$(filter $1/%,$(PARTS)))

.PHONY: run check list test-all package bench compare programs release clients mashup format docs clean $(SUITES) $(PARTS) \
  apps careless-operator crash-points mashup-test
# The prerequisites of a target are made in their order, so one that lacks a toolchain says so before it builds.
.NOTPARALLEL:

JOBS ?= $(shell nproc)
RELEASE := build/release

run: programs
	@$(RELEASE)/bin/pando dev $(ARGS)

programs:
	@test -d $(RELEASE) || echo "The first build takes about $$((1 + 10 / $(JOBS))) minutes on $(JOBS) processors, once its packages are installed."
	@scripts/install-deps programs
	@scripts/build release pandod pando

release:
	@scripts/install-deps tests
	@scripts/build --with-tests release pandod pando

package:
	@scripts/install-deps tests
	@scripts/package

clients:
	@scripts/install-deps tests
	@scripts/build release pando
	@scripts/gen-clients

mashup: needs-node programs
	@examples/mashup/install
	@build/mashup/python/bin/python -B examples/mashup/run.py $(ARGS)

bench: release
	@$(if $(ARGS),scripts/bench $(ARGS),for suite in micro server failover catchup long-requests bounds unit-bounds; do scripts/bench $$suite || exit; done)

compare: needs-micromamba release
	@scripts/install-deps java
	@scripts/build-shipped
	@for suite in compare ceiling clients watchers herd growth large-tree heap large-values disk-bytes failover isolation long-requests; do \
	  PANDO_BIN=$(CURDIR)/build/shipped/bin scripts/bench $$suite --save || exit; done
	@scripts/build grpc bare_grpc
	@PANDO_BIN=$(CURDIR)/build/grpc/bin scripts/bench unary --save

format: needs-go
	@scripts/install-deps checks
	@scripts/check-format --fix

docs:
	@scripts/install-deps tests
	@scripts/docs serve $(ARGS)

clean:
	@rm -rf build

needs-%:
	@scripts/needs $(subst -, ,$*)

check: needs-go-node-rust-micromamba
	@.ci/run

list:
	@$(foreach suite,$(SUITES),echo $(filter $(suite) $(suite)/%,$(PARTS));)

# One after the other, because they hold servers to time limits.
test-all:
	@failed=; for part in $(PARTS); do $(MAKE) --no-print-directory $$part || failed="$$failed $$part"; done; \
	  test -z "$$failed" || { echo "test-all: failed:$$failed" >&2; exit 1; }

# The manual shows these parts under short names.
apps: compat/apps
careless-operator: sim/careless-operator
crash-points: sim/crash-points
mashup-test: test-long/mashup

lint: needs-go-node-rust-micromamba
	@scripts/install-deps checks
	@scripts/python .ci/plan_test.py
	@scripts/check-format
	@scripts/check-graph
	@scripts/lint
	@scripts/lint-new
	@scripts/lint-protos
	@scripts/lint-workflows
	@scripts/docs

test:
	@scripts/install-deps smoke
	@scripts/test

test-long: $(call parts,test-long)

test-long/e2e:
	@scripts/install-deps tests
	@scripts/build release $(addprefix tests_of_,$(or $(SUBJECT),long))
	@scripts/ctest release -L '^long$$' -L '^($(subst $() ,|,$(or $(SUBJECT),long)))$$' $(ARGS)

test-long/go: needs-go
	@scripts/install-deps tests cluster
	@scripts/build release pandod pando tests_of_go
	@scripts/ctest release -L '^go$$' $(ARGS)

test-long/doctor: programs
	@scripts/python tests/doctor/faults_test.py $(ARGS)

test-long/console: programs
	@scripts/install-deps browser
	@tests/console/run $(ARGS)

test-long/mashup: needs-node programs
	@scripts/install-deps browser
	@tests/mashup/run $(ARGS)

# One call tests the six packages side by side, and writes the table that compares them.
test-clients: needs-go-node-rust release
	@scripts/install-deps checks java
	@scripts/test-clients
	@$(MAKE) --no-print-directory test-clients/histories test-clients/install

$(addprefix test-clients/,$(LANGUAGES)): test-clients/%: release
	@scripts/needs $(filter go java node rust,$*)
	@scripts/install-deps checks
	@scripts/test-clients $*

test-clients/histories: needs-go-node-rust programs
	@scripts/install-deps tests java
	@scripts/histories $(ARGS)

test-clients/install: needs-go-node-rust programs
	@scripts/install-deps tests java ruby
	@status=0; for test in tests/packages/*_test.py; do scripts/python $$test || status=1; done; exit $$status

test-upgrade: $(call parts,test-upgrade)

test-upgrade/servers: programs
	@scripts/install-deps tests
	@scripts/upgrade-test $(ARGS)

test-upgrade/programs: needs-go-node-rust programs
	@scripts/install-deps tests java
	@scripts/examples-test $(ARGS)

test-deploy: $(call parts,test-deploy)

test-deploy/chart test-deploy/servers test-deploy/backups: test-deploy/%: needs-go-micromamba release
	@scripts/deploy-test $*

test-deploy/alerts: needs-go-micromamba release
	@scripts/deploy-tools
	@scripts/python tests/deploy/alerts_test.py

test-deploy/kubernetes: needs-go-micromamba release
	@scripts/kubernetes-test $(ARGS)

test-package: $(call parts,test-package)

test-package/deb: package
	@scripts/package-test

test-package/hosts: package
	@scripts/install-deps systemd java
	@scripts/python tests/deploy/package_upgrade_test.py
	@scripts/python tests/deploy/systemd_units.py
	@scripts/python tests/deploy/production_page.py
	@scripts/python tests/story/on_hosts.py
	@scripts/python tests/story/by_address.py

test-package/image: needs-micromamba release
	@scripts/image-test

test-package/grpc: needs-micromamba
	@scripts/install-deps tests
	@scripts/grpc-test

test-package/newcomer: needs-micromamba
	@scripts/newcomer-test $(ARGS)

compat: $(call parts,compat)

compat/zookeeper: needs-go release
	@scripts/install-deps java cluster
	@scripts/compat $(ARGS)

compat/convert: programs
	@scripts/install-deps java
	@scripts/python tests/compat/convert.py $(ARGS)

compat/kerberos: programs
	@scripts/install-deps kerberos
	@PANDO_BIN=$${PANDO_BIN:-$(CURDIR)/$(RELEASE)/bin} tests/kerberos/run $(ARGS)

compat/apps: programs
	@scripts/install-deps apps
	@scripts/python tests/apps/run.py $(ARGS)

cluster: $(call parts,cluster)

# tests/cluster/README.md describes RUN, COUNT and SEED.
cluster/faults: needs-go release
	@scripts/install-deps cluster
	@scripts/build release pando_cluster
	@$(RELEASE)/bin/pando_cluster -bin $(CURDIR)/$(RELEASE)/bin -test.v -test.run '$(or $(RUN),.)' \
	  -test.count $(or $(COUNT),1) -test.timeout $$((45 * $(or $(COUNT),1)))m -seed $(or $(SEED),0) $(ARGS)

cluster/operators: release
	@SEEDS=1,2,3,4,5,6,7,8 STEPS=10 scripts/python tests/e2e/setup/careless_operator_test.py
	@SEEDS=1,2,3,4,5,6,7,8 STEPS=10 scripts/python tests/e2e/setup/careless_setup_test.py
	@SEEDS=1,2,3,4,5,6,7,8 STEPS=12 scripts/python tests/e2e/subtrees/undo_random_test.py

cluster/soak: programs
	@scripts/install-deps smoke
	@scripts/python tests/soak/run.py $(ARGS)

sim: $(call parts,sim)

sim/seeds sim/successions: sim/%:
	@scripts/install-deps tests
	@KIND=$(or $(KIND),$*) scripts/sim $(ARGS)

sim/crash-points:
	@scripts/install-deps smoke
	@scripts/build release sim_crash_points
	@$(RELEASE)/bin/sim_crash_points --gtest_list_tests | awk '/^  /{print "--gtest_filter=*." $$1}' | \
	  CRASHES=2 xargs -n 1 -P $(JOBS) $(RELEASE)/bin/sim_crash_points

# Each set-up gets a process of its own. The last one takes longest, so it starts first.
sim/careless-operator:
	@scripts/install-deps smoke
	@scripts/build release careless_operator
	@$(RELEASE)/bin/careless_operator --gtest_list_tests | awk '/^  /{print "--gtest_filter=*." $$1}' | tac | \
	  SLIPS=$${SLIPS:-3} xargs -n 1 -P $(JOBS) $(RELEASE)/bin/careless_operator

sim/mutants:
	@scripts/install-deps smoke
	@scripts/build release sim_mutants pandod
	@$(RELEASE)/bin/sim_mutants
	@tests/mutants/ship_test.sh $(RELEASE)/bin/sim_mutants $(RELEASE)/bin

sanitize: $(call parts,sanitize)

sanitize/checks:
	@scripts/install-deps tests checks
	@scripts/sanitize $(ARGS)

sanitize/fuzz:
	@scripts/install-deps checks
	@scripts/fuzz $(ARGS)
