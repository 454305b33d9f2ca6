# Meson does the build; this file only names the usual tasks. `make help` lists them.

BUILD ?= build
MESON_OPTIONS ?=
PREFIX ?=
DESTDIR ?=

.DEFAULT_GOAL := build
# Python must leave no files of root's in the source folder.
export PYTHONDONTWRITEBYTECODE := 1
# Tests and benchmarks that run without meson find their helpers by this.
check-cluster check-release check-page check-wine bench-agents bench-crowd bench-recovery promises: \
	export PYTHONPATH := $(CURDIR)/tests/support:$(CURDIR)/python
check-machines check-kernel: export PYTHONPATH := $(CURDIR)/tests/support:$(CURDIR)/tests/cluster
.PHONY: help setup build build-tests demo demo-report demo-cluster check check-all check-asan check-tsan check-clang check-cluster check-release check-page check-wine check-machines check-kernel long-run bench bench-agents bench-cluster bench-crowd bench-recovery lint format install uninstall abi promises deb check-deb rpm check-rpm check-selinux check-debian-11 check-musl check-processors clean

BUILD_SETTINGS = CC='$(CC)' PREFIX='$(PREFIX)' MESON_OPTIONS='$(MESON_OPTIONS)'
BUILD_COMMAND = $(BUILD_SETTINGS) tools/build $(BUILD)
CHECK_COMMAND = $(BUILD_SETTINGS) tools/check $(BUILD)
# These measures are scripts in bench/; the others are part of one program.
BENCH_SCRIPTS = alerts disks growth incidents lab logs readers replay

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
	@$(CHECK_COMMAND) quick slow sanitizers

lint: setup build-tests ## formatting, licence lines, static checks, scripts
	@tools/lint $(BUILD)

format:          ## make the whole tree look as .clang-format says
	@git ls-files '*.c' '*.h' '*.cpp' | xargs clang-format -i

install:         ## into PREFIX (/usr if none is given); below DESTDIR for packages
	@$(BUILD_COMMAND) all
	@DESTDIR='$(DESTDIR)' tools/install $(BUILD)

uninstall:       ## remove what `make install` has installed in PREFIX; the cluster's data stays
	@DESTDIR='$(DESTDIR)' PREFIX='$(PREFIX)' tools/uninstall $(BUILD)

deb:             ## Debian packages into ./build-deb
	@tools/deb build-deb

bench: build-tests ## how fast it is, beside Redis, NATS, D-Bus and etcd; BENCH="delivery durable" for some only
ifneq ($(filter-out $(BENCH_SCRIPTS),$(or $(BENCH),all)),)
	@tools/setup bench
	@$(BUILD)/bench/bench --folder $(BUILD) --json $(BUILD)/bench.json $(filter-out $(BENCH_SCRIPTS),$(BENCH))
endif
	@for measure in $(filter $(BENCH_SCRIPTS),$(or $(BENCH),$(BENCH_SCRIPTS))); do bench/$$measure.py $(BUILD) || exit; done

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
	@$(MAKE) --no-print-directory BUILD=build-clang CC=clang build-tests
	@tools/run-tests build-clang

check-cluster: setup build-tests ## with Pacemaker: its configurations beside crm_mon, and real nodes on this machine (root)
	@tools/check-cluster $(BUILD)
	@tests/support/history/run $(abspath $(BUILD))/tests/support/history/librecorder.so tests/cluster/test_cluster.py $(abspath $(BUILD))
	@tests/support/history/run $(abspath $(BUILD))/tests/support/history/librecorder.so tests/cluster/test_histories.py $(abspath $(BUILD))
	@tests/cluster/test_one_history.py $(abspath $(BUILD))
	@tests/cluster/test_life.py $(abspath $(BUILD))
	@tests/cluster/test_watch.py $(abspath $(BUILD))
	@tests/cluster/test_hangs.py $(abspath $(BUILD))
	@tests/cluster/test_harmless.py $(abspath $(BUILD))
	@CLUSPORT_ROUNDS=10 tests/cluster/test_installers.py $(abspath $(BUILD))
	@CLUSPORT_ROUNDS=10 tests/cluster/test_engines.py $(abspath $(BUILD))
	@tests/cluster/test_contract.py $(abspath $(BUILD))
	@tests/cluster/test_reasons.py $(abspath $(BUILD))
	@tests/cluster/test_requests.py $(abspath $(BUILD))
	@CLUSPORT_ROUNDS=20 tests/cluster/test_once.py $(abspath $(BUILD)) Faults
	@tests/cluster/test_check.py $(abspath $(BUILD))
	@tests/cluster/test_preview.py $(abspath $(BUILD))
	@tests/cluster/test_replicas.py $(abspath $(BUILD))
	@tests/cluster/test_disk_owners.py $(abspath $(BUILD))
	@tests/cluster/test_why.py $(abspath $(BUILD))
	@CLUSPORT_SEED=1 CLUSPORT_ROUNDS=12 tests/cluster/test_incidents.py $(abspath $(BUILD))
	@tests/cluster/test_on_call.py $(abspath $(BUILD)) Minute TwoNodes
	@tests/cluster/test_paging.py $(abspath $(BUILD))
	@tests/cluster/test_shown.py $(abspath $(BUILD))
	@tests/cluster/test_site.py $(abspath $(BUILD))
	@tests/cluster/test_remote.py $(abspath $(BUILD))
	@tests/cluster/test_lab
	@tests/install/test_lab.py $(abspath $(BUILD))
	@tools/demo-cluster $(BUILD)

check-release: setup build-tests ## programs, commands and stored data of released versions with today's (root)
	@tests/compat/release/check $(abspath $(BUILD))

check-machines: deb ## disks, and faults of DRBD, PostgreSQL and SBD, on virtual machines; FAULTS="panic sbd" for some only (root)
	@tools/setup machines
	@$(BUILD_COMMAND) src/cli/clusport examples/watch examples/physical_disk
	@tests/machines/test_physical_disk.py $(abspath $(BUILD)) $(addprefix -k ,$(FAULTS))
	@tests/machines/test_faults.py $(abspath $(BUILD)) $(addprefix -k ,$(FAULTS))

check-kernel: build-tests ## the quick tests in a virtual machine, on Debian's kernel (root)
	@tools/setup machines
	@tests/machines/test_kernel.py $(abspath $(BUILD))

long-run: setup build-tests ## the tests that take long: about 17 hours; PARTS="fuzz" for some only (tools/long-run --help)
	@tools/long-run $(BUILD) $(PARTS)

check-page: build ## the page of `clusport serve` in a browser
	@tools/setup page
	@tests/system/cli/test_page.py $(abspath $(BUILD))

check-wine:      ## Windows programs, run by Wine
	@tools/setup wine
	@$(BUILD_COMMAND) src/service/clusportd src/cli/clusport shipped_agents clusapi-w16
	@wine/test/test_wine.py $(abspath $(BUILD))

bench-cluster: build-tests ## how soon a program knows what Pacemaker says, and what ClusPort costs a node (root)
	@tools/setup bench
	@bench/pacemaker.py $(BUILD)
	@bench/forecast.py $(BUILD)
	@bench/cost.py $(BUILD)

bench-agents: setup build-tests ## how soon a crash of the installed common applications is noticed (root)
	@bench/stock_agents.py $(BUILD)

bench-recovery: build-tests ## how soon their crashes are reported and repaired on Pacemaker, on three nodes of this machine (root)
	@tools/setup bench
	@bench/pacemaker_agents.py $(BUILD)

bench-crowd: build-tests ## how soon 10,000 programs on other machines have an event, beside etcd and NATS (root)
	@tools/setup bench
	@bench/crowd.py $(BUILD)

abi: setup build-tests ## accept a change of the library's interface that programs notice
	@tests/compat/headers/check-abi $(BUILD)/src/lib/libclusapi.so tests/compat/headers/libclusapi.abi include/clusapi --update
	@tests/compat/headers/check-abi $(BUILD)/src/resutils/libresutils.so tests/compat/headers/libresutils.abi include/clusapi --update

promises: build-tests ## add what is new to the interface that later releases keep
	@tests/compat/promises/interface $(BUILD) --update

check-deb: deb   ## installs, upgrades and purges them, also on a bare Debian (root)
	@tools/setup check-deb
	@lintian --allow-root --fail-on error,warning build-deb/*.deb
	@tests/install/packages/run build-deb $(PREVIOUS)
	@tests/install/packages/bare build-deb

rpm:             ## packages for Fedora, RHEL and SUSE into ./build-rpm
	@tools/rpm build-rpm

check-rpm:       ## builds the RPM packages on Debian; installs, uses, upgrades and removes them (root)
	@tests/install/packages/rpm

check-selinux:   ## adds the SELinux module to the compiled policy POLICY=FILE, and asks what it allows
	@tests/install/packages/selinux '$(POLICY)'

check-debian-11: ## builds and tests with libraries as old as those of RHEL 9 and SLE 15 (root)
	@tests/compat/portability/debian-11

check-musl: setup build-tests ## the library and the command line with musl, as on Alpine
	@tests/compat/portability/musl $(abspath $(BUILD))

check-processors: build ## builds for arm64 and ppc64le, and runs the demo and unit tests in an emulator
	@tests/compat/portability/processors $(abspath $(BUILD))
