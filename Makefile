# Everything a developer types. Each recipe calls a script or a CMake preset; the rest is there.
#   make run       build, start three servers in ./var and show what to try (ARGS=… go to `pando dev`)
#   make test      the unit tests, the two promises, and one pass through each feature on real servers
#   make test-long all end-to-end tests, or with SUBJECT=… those of some folders of tests/e2e
#   make test-go   the tests that are written in Go
#   make check     what CI runs
#   make test-all  every suite, for hours. CONTRIBUTING.md has a table of them
#   make format    lay out C++ and Go
#   make docs      serve the manual as a site
#   make package   a .deb, a tarball and a wheel
#   make clients   the CLI, and the stubs and packages of other languages
#   make mashup    the example application of examples/mashup
#   make bench     the benchmarks of Pando alone (ARGS=… go to scripts/bench)
#   make compare   the shipped programs, also beside ZooKeeper and etcd, into docs/benchmarks.md; over an hour
SUITES := test test-long test-go lint sanitize sim fuzz cluster histories upgrade-test examples-test test-clients client-packages-test \
  compat convert-test kerberos-test apps mashup-test console-test doctor-test deploy-test alerts-test backup-test grpc-test \
  package-test image-test kubernetes-test newcomer-test soak
.PHONY: run check test-all package bench compare crash-points careless-operator mutants programs release clients mashup format docs clean $(SUITES)
# The prerequisites of a target are made in their order, so one that lacks a toolchain says so before it builds.
.NOTPARALLEL:

JOBS ?= $(shell nproc)
RELEASE := build/release

run: programs
	@$(RELEASE)/bin/pando dev $(ARGS)

test:
	@scripts/install-deps smoke
	@scripts/test

test-long:
	@scripts/install-deps tests
	@scripts/build release $(addprefix tests_of_,$(or $(SUBJECT),long))
	@scripts/ctest release -L '^long$$' -L '^($(subst $() ,|,$(or $(SUBJECT),long)))$$' $(ARGS)

test-go: needs-go
	@scripts/install-deps tests cluster
	@scripts/build release pandod pando tests_of_go
	@scripts/ctest release -L '^go$$' $(ARGS)

newcomer-test: needs-micromamba
	@scripts/newcomer-test $(ARGS)

needs-%:
	@scripts/needs $(subst -, ,$*)

# One after the other, because they hold servers to time limits.
test-all:
	@failed=; for suite in $(SUITES); do $(MAKE) --no-print-directory $$suite || failed="$$failed $$suite"; done; \
	  test -z "$$failed" || { echo "test-all: failed:$$failed" >&2; exit 1; }

upgrade-test: programs
	@scripts/install-deps tests
	@scripts/upgrade-test $(ARGS)

examples-test: needs-go-node-rust programs
	@scripts/install-deps tests java
	@scripts/examples-test $(ARGS)
	@scripts/compare-interfaces $(ARGS)

sanitize:
	@scripts/install-deps tests checks
	@scripts/sanitize $(ARGS)

deploy-test: needs-go-micromamba release
	@scripts/deploy-test

backup-test: needs-go-micromamba programs
	@scripts/deploy-test backups

alerts-test: needs-go-micromamba release
	@scripts/deploy-tools
	@scripts/python tests/deploy/alerts_test.py

kubernetes-test: needs-go-micromamba release
	@scripts/kubernetes-test $(ARGS)

image-test: needs-micromamba release
	@scripts/image-test

grpc-test: needs-micromamba
	@scripts/install-deps tests
	@scripts/grpc-test
	@GRPC=system OPTIMIZE=no $(MAKE) --no-print-directory package
	@scripts/package-test

package:
	@scripts/install-deps tests
	@scripts/package

package-test: package
	@scripts/install-deps systemd java
	@scripts/package-test
	@scripts/python tests/deploy/package_upgrade_test.py
	@scripts/python tests/deploy/systemd_units.py
	@scripts/python tests/deploy/production_page.py
	@scripts/python tests/story/on_hosts.py
	@scripts/python tests/story/by_address.py

compat: needs-go release
	@scripts/install-deps java cluster
	@scripts/compat $(ARGS)

convert-test: programs
	@scripts/install-deps java
	@scripts/python tests/compat/convert.py $(ARGS)

apps: programs
	@scripts/install-deps apps
	@scripts/python tests/apps/run.py $(ARGS)

kerberos-test: programs
	@scripts/install-deps kerberos
	@PANDO_BIN=$${PANDO_BIN:-$(CURDIR)/$(RELEASE)/bin} tests/kerberos/run $(ARGS)

bench: release
	@$(if $(ARGS),scripts/bench $(ARGS),for suite in micro server failover catchup long-requests bounds unit-bounds; do scripts/bench $$suite || exit; done)

compare: needs-micromamba release
	@scripts/install-deps java
	@scripts/build-shipped
	@for suite in compare ceiling clients watchers herd growth large-tree heap large-values disk-bytes failover isolation long-requests; do \
	  PANDO_BIN=$(CURDIR)/build/shipped/bin scripts/bench $$suite --save || exit; done
	@scripts/build grpc bare_grpc
	@PANDO_BIN=$(CURDIR)/build/grpc/bin scripts/bench unary --save

check: needs-go-node-rust-micromamba
	@.ci/run

programs:
	@test -d $(RELEASE) || echo "The first build takes about $$((1 + 10 / $(JOBS))) minutes on $(JOBS) processors, once its packages are installed."
	@scripts/install-deps programs
	@scripts/build release pandod pando

release:
	@scripts/install-deps tests
	@scripts/build --with-tests release pandod pando

clients:
	@scripts/install-deps tests
	@scripts/build release pando
	@scripts/gen-clients

test-clients: needs-go-node-rust release
	@scripts/install-deps checks java
	@scripts/test-clients

client-packages-test: needs-go-node-rust programs
	@scripts/install-deps tests java ruby
	@status=0; for test in tests/packages/*_test.py; do scripts/python $$test || status=1; done; exit $$status

mashup: needs-node programs
	@examples/mashup/install
	@build/mashup/python/bin/python -B examples/mashup/run.py $(ARGS)

mashup-test: needs-node programs
	@scripts/install-deps browser
	@tests/mashup/run

console-test: programs
	@scripts/install-deps browser
	@tests/console/run

doctor-test: programs
	@first=$${FIRST_RELEASE_BIN:-$$(scripts/released programs 0.1.0)} && FIRST_RELEASE_BIN=$$first \
	  scripts/python tests/doctor/faults_test.py $(ARGS)

sim:
	@scripts/install-deps tests
	@scripts/sim $(ARGS)
	@test -n "$(SEED)$(KIND)" || KIND=successions scripts/sim
	@test -n "$(SEED)$(KIND)" || $(MAKE) --no-print-directory crash-points careless-operator mutants

crash-points:
	@scripts/install-deps smoke
	@scripts/build release sim_crash_points
	@$(RELEASE)/bin/sim_crash_points --gtest_list_tests | awk '/^  /{print "--gtest_filter=*." $$1}' | \
	  CRASHES=2 xargs -n 1 -P $(JOBS) $(RELEASE)/bin/sim_crash_points

# Each set-up gets a process of its own. The last one takes longest, so it starts first.
careless-operator:
	@scripts/install-deps smoke
	@scripts/build release careless_operator
	@$(RELEASE)/bin/careless_operator --gtest_list_tests | awk '/^  /{print "--gtest_filter=*." $$1}' | tac | \
	  SLIPS=$${SLIPS:-3} xargs -n 1 -P $(JOBS) $(RELEASE)/bin/careless_operator

mutants:
	@scripts/install-deps smoke
	@scripts/build release sim_mutants pandod
	@$(RELEASE)/bin/sim_mutants
	@tests/mutants/ship_test.sh $(RELEASE)/bin/sim_mutants $(RELEASE)/bin

cluster: needs-go release
	@scripts/install-deps cluster
	@scripts/build release pando_cluster
	@scripts/cluster $(ARGS)
	@test -n "$(RUN)" || SEEDS=1,2,3,4,5,6,7,8 STEPS=10 scripts/python tests/e2e/setup/careless_operator_test.py
	@test -n "$(RUN)" || SEEDS=1,2,3,4,5,6,7,8 STEPS=10 scripts/python tests/e2e/setup/careless_setup_test.py
	@test -n "$(RUN)" || SEEDS=1,2,3,4,5,6,7,8 STEPS=12 scripts/python tests/e2e/subtrees/undo_random_test.py

histories: needs-go-node-rust programs
	@scripts/install-deps tests java
	@scripts/histories $(ARGS)

soak: programs
	@scripts/install-deps smoke
	@scripts/python tests/soak/run.py $(ARGS)

fuzz:
	@scripts/install-deps checks
	@scripts/fuzz

format: needs-go
	@scripts/install-deps checks
	@scripts/check-format --fix

lint: needs-go-node-rust-micromamba
	@scripts/install-deps checks
	@scripts/check-format
	@scripts/check-graph
	@scripts/lint
	@scripts/lint-new
	@scripts/lint-protos
	@scripts/lint-workflows
	@scripts/docs

docs:
	@scripts/install-deps tests
	@scripts/docs serve $(ARGS)

clean:
	@rm -rf build
