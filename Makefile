# Meson does the build; this file only names the usual tasks. `make help` lists them.

BUILD ?= build
MESON_OPTIONS ?=
PREFIX ?=
DESTDIR ?=

.DEFAULT_GOAL := build
# Python must leave no files of root's in the source folder.
export PYTHONDONTWRITEBYTECODE := 1
# Programs that run without meson find their helpers by this.
bench promises: export PYTHONPATH := $(CURDIR)/tests/support:$(CURDIR)/python
.PHONY: help setup build build-tests demo demo-report demo-cluster check check-all check-asan \
	check-tsan check-clang check-selinux check-suite check-cluster long-run bench lint format \
	install uninstall abi promises deb rpm clean release-check release-table

BUILD_SETTINGS = PREFIX='$(PREFIX)' MESON_OPTIONS='$(MESON_OPTIONS)'
BUILD_COMMAND = $(BUILD_SETTINGS) tools/build $(BUILD)
CHECK_COMMAND = $(BUILD_SETTINGS) tools/check $(BUILD)

# ---- The usual targets ----

build:           ## build into ./build, for PREFIX=/usr
	@$(BUILD_COMMAND)

demo:            ## the notification loop, live (root: with a disk too)
	@$(BUILD_COMMAND) src/service/clusportd src/cli/clusport examples/watch shipped_agents
	@tools/demo $(BUILD)

demo-report:     ## explains a support report of Pacemaker, without a cluster
	@tools/setup replay
	@$(BUILD_COMMAND) src/cli/clusport src/replay/clusport-replay src/service/clusport-replayd
	@tools/demo-report $(BUILD)

demo-cluster:    ## a failover, live: three Pacemaker nodes on this machine, one loses its power
	@tools/setup pacemaker
	@$(BUILD_COMMAND) src/service/clusportd src/cli/clusport shipped_agents src/pacemaker-adapter/clusport-pacemaker \
		src/replication/clusport-corosync.so
	@tools/demo-cluster $(BUILD)

check:           ## the quick tests: a few minutes, no servers, no root
	@$(CHECK_COMMAND) quick

check-all:       ## all tests, with real servers and nodes, then under the sanitizers (root)
	@$(CHECK_COMMAND) quick nodes slow costly threads memory

lint: setup build-tests ## formatting, licence lines, static checks, scripts
	@tools/lint $(BUILD)

format:          ## make the whole tree look as .clang-format says
	@git ls-files '*.c' '*.h' '*.cpp' | xargs clang-format-22 -i

install:         ## into PREFIX (/usr if none is given); below DESTDIR for packages
	@$(BUILD_COMMAND) all
	@DESTDIR='$(DESTDIR)' tools/install $(BUILD)

uninstall:       ## remove what `make install` has installed in PREFIX; the cluster's data stays
	@DESTDIR='$(DESTDIR)' PREFIX='$(PREFIX)' tools/uninstall $(BUILD)

deb:             ## Debian packages into ./build-deb
	@tools/deb build-deb

bench: build-tests ## how fast it is, beside Redis, NATS, D-Bus and etcd; BENCH="delivery cluster" chooses (bench/README.md)
	@bench/run $(BUILD) $(BENCH)

clean:           ## remove what was built
	rm -rf build build-*

# ---- Other targets ----

help:            ## this list
	@sed -n -e 's/^\([a-z0-9-]*\):.*## /  \1\t/p' -e 's/^# ---- \(.*\) ----/\n\1:/p' Makefile | sed 1d | expand -t 19

setup:           ## install what all tests need, servers too (apt and root); with dnf or zypper: tools/setup program
	@tools/setup

build-tests:     ## build the tests too; `meson test -C build NAME` runs one
	@$(BUILD_COMMAND) --tests

check-asan:      ## all tests under AddressSanitizer and UndefinedBehaviorSanitizer
	@tools/check-sanitized address,undefined

check-tsan:      ## all tests under ThreadSanitizer
	@tools/check-sanitized thread

check-clang: setup ## all tests, built by clang
	@$(MAKE) --no-print-directory BUILD=build-clang CC=clang-22 CXX=clang++-22 build-tests
	@tools/run-tests build-clang

long-run: setup build-tests ## the tests that take long: about 14 hours; PARTS="fuzz" for some only (tools/long-run --help)
	@tools/long-run $(BUILD) $(PARTS)

abi: setup build-tests ## accept a change of the library's interface that programs notice
	@tests/compat/headers/check-abi $(BUILD)/src/lib/libclusapi.so tests/compat/headers/libclusapi.abi include/clusapi --update
	@tests/compat/headers/check-abi $(BUILD)/src/resutils/libresutils.so tests/compat/headers/libresutils.abi include/clusapi --update

promises: build-tests ## add what is new to the interface that later releases keep
	@tests/compat/promises/interface $(BUILD) --update

rpm:             ## packages for Fedora, RHEL and SUSE into ./build-rpm
	@tools/rpm build-rpm

check-selinux:   ## adds the SELinux module to the compiled policy POLICY=FILE, and asks what it allows
	@tests/install/packages/selinux '$(POLICY)'

# ---- Before a release ----

release-check: setup ## says whether to release, after the core of the checks; FULL=1 for all, ONLY=SUITE for some (root)
	@set -f; tests/release/verdict --only $(ONLY) $(if $(filter-out 0,$(FULL)),--full)

release-table:   ## what has passed, failed, expired or not run, and on which commit (root)
	@set -f; tests/release/verdict --table --only $(ONLY) $(if $(filter-out 0,$(FULL)),--full)

check-suite:     ## one of its suites, without a verdict: SUITE=deb; ONLY="WORD WORD" selects checks by name (CONTRIBUTING.md)
	@set -f; $(BUILD_SETTINGS) tools/check-suite $(BUILD) '$(SUITE)' $(ONLY)

check-cluster:   ## the suite "cluster": faults on real Pacemaker nodes on this machine (root)
	@$(MAKE) --no-print-directory check-suite SUITE=cluster
