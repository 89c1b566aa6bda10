# Everything a developer types. Each recipe calls a script or a CMake preset; the rest is there.
#   make run       build, start three servers in ./var and show what to try (ARGS=… go to `pando dev`)
#   make test      the unit and end-to-end tests, and short runs of the other suites
#   make check     what CI runs
#   make test-all  every suite, for hours. CONTRIBUTING.md has a table of them
#   make format    lay out C++ and Go
#   make docs      serve the manual as a site
#   make package   a .deb, a tarball and a wheel
#   make clients   the CLI, and the stubs and packages of other languages
#   make mashup    the example application of examples/mashup
#   make bench     the benchmarks of Pando alone (ARGS=… go to scripts/bench)
#   make compare   Pando beside ZooKeeper and etcd, into docs/benchmarks.md; over an hour
SUITES := check sanitize sim fuzz cluster upgrade-test examples-test test-clients client-packages-test compat convert-test \
  kerberos-test apps mashup-test console-test doctor-test alerts-test backup-test grpc-test package-test image-test kubernetes-test
.PHONY: run test test-all deploy-test package bench compare programs release clients mashup format lint docs clean \
  $(SUITES)

JOBS ?= $(shell nproc)
RELEASE := build/release

run: programs
	@$(RELEASE)/bin/pando dev $(ARGS)

test: release
	@export PANDO_SKIPPED_FILE=$(CURDIR)/$(RELEASE)/skipped.txt; : >"$$PANDO_SKIPPED_FILE"; status=0; \
	  ctest --test-dir $(RELEASE) --output-on-failure --schedule-random -j $$(($(JOBS) + 2)) || status=$$?; \
	  cat "$$PANDO_SKIPPED_FILE"; exit $$status

# One after the other, because they hold servers to time limits.
test-all:
	@failed=; for suite in $(SUITES); do $(MAKE) --no-print-directory $$suite || failed="$$failed $$suite"; done; \
	  test -z "$$failed" || { echo "test-all: failed:$$failed" >&2; exit 1; }

upgrade-test: programs
	@scripts/install-deps tests
	@scripts/upgrade-test $(ARGS)

examples-test: programs
	@scripts/install-deps tests
	@scripts/examples-test $(ARGS)

sanitize:
	@scripts/install-deps tests checks
	@scripts/sanitize $(ARGS)

deploy-test: release
	@scripts/deploy-test

backup-test: programs
	@scripts/deploy-test backups

alerts-test: release
	@scripts/deploy-tools
	@scripts/python tests/deploy/alerts_test.py

kubernetes-test: release
	@scripts/kubernetes-test

image-test: release
	@scripts/image-test

grpc-test:
	@scripts/install-deps tests
	@scripts/grpc-test
	@GRPC=pinned OPTIMIZE=no $(MAKE) --no-print-directory package-test image-test

package:
	@scripts/install-deps tests
	@scripts/build release manual
	@scripts/package

package-test: package
	@scripts/install-deps systemd
	@scripts/package-test
	@scripts/python tests/deploy/systemd_units.py
	@scripts/python tests/deploy/production_page.py

compat: release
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
	@$(if $(ARGS),scripts/bench $(ARGS),for suite in micro server failover catchup long-requests; do scripts/bench $$suite || exit; done)

compare: release
	@scripts/install-deps java
	@scripts/build-shipped
	@for suite in compare clients watchers growth large-tree large-values; do \
	  PANDO_BIN=$(CURDIR)/build/shipped/bin scripts/bench $$suite --save || exit; done
	@scripts/build release bare_grpc
	@scripts/bench unary --save

check:
	@.ci/run

programs:
	@test -d $(RELEASE) || echo "The first build takes about $$((1 + 10 / $(JOBS))) minutes on $(JOBS) processors, once its packages are installed."
	@scripts/install-deps programs
	@scripts/build release pandod pando

release:
	@scripts/install-deps tests
	@scripts/build release

clients:
	@scripts/install-deps tests
	@scripts/build release pando
	@scripts/gen-clients

test-clients: release
	@scripts/install-deps checks java
	@scripts/test-clients

client-packages-test: programs
	@scripts/install-deps tests java ruby
	@status=0; for test in tests/packages/*_test.py; do scripts/python $$test || status=1; done; exit $$status

mashup: programs
	@examples/mashup/install
	@build/mashup/python/bin/python -B examples/mashup/run.py $(ARGS)

mashup-test: programs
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
	@test -n "$(SEED)" || { scripts/build release careless_operator && SLIPS=$${SLIPS:-3} $(RELEASE)/bin/careless_operator; }
	@test -n "$(SEED)" || { scripts/build release sim_mutants pandod && $(RELEASE)/bin/sim_mutants && \
	  tests/mutants/ship_test.sh $(RELEASE)/bin/sim_mutants $(RELEASE)/bin; }

cluster: release
	@scripts/install-deps cluster
	@scripts/cluster $(ARGS)
	@test -n "$(RUN)" || SEEDS=1,2,3,4,5,6,7,8 STEPS=10 scripts/python tests/e2e/setup/careless_operator_test.py
	@test -n "$(RUN)" || SEEDS=1,2,3,4,5,6,7,8 STEPS=10 scripts/python tests/e2e/setup/careless_setup_test.py
	@test -n "$(RUN)" || SEEDS=1,2,3,4,5,6,7,8 STEPS=12 scripts/python tests/e2e/subtrees/undo_random_test.py

fuzz:
	@scripts/install-deps checks
	@scripts/fuzz

format:
	@scripts/install-deps checks
	@scripts/check-format --fix

lint:
	@scripts/install-deps checks
	@scripts/check-format
	@scripts/check-graph
	@scripts/lint
	@scripts/lint-new
	@scripts/lint-protos

docs:
	@scripts/install-deps tests
	@scripts/docs serve $(ARGS)

clean:
	@rm -rf build
