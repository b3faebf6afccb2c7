# Shortcuts; .ci/run is what decides.
.PHONY: help build demo test test-unit test-failover test-rest test-all race lint prose fuzz generate bench compare conformance rucio compose compose-up compose-down docs release ci

.DEFAULT_GOAL := build

# Every target has one line behind ##.
help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "make %-14s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

build: ## build the static binary bin/dapple
	scripts/build bin/dapple

# One process per processor compiles and links already, so more threads in each would only cost processor time.
ONE_THREAD = -toolexec 'env GOMAXPROCS=1'

demo: ## build bin/dapple quickly, and run a cluster of three nodes with example data (DEMO has more flags)
	. scripts/go-env && GOGC=400 go build $(ONE_THREAD) -o bin/dapple ./cmd/dapple
	bin/dapple dev --demo $(DEMO)

# Many tests wait, so several packages per processor run at a time. The packages that wait longest start first.
# Collecting garbage less often saves processor time in the compiler and in the tests.
PER_PROCESSOR = $(if $(DAPPLE_LONG),2,3)
GO_TEST = . scripts/go-env && GOGC=400 GOMEMLIMIT=2GiB go test $(ONE_THREAD) -p $$(($(PER_PROCESSOR) * $$(nproc 2>/dev/null || echo 2))) -timeout 30m
UNIT_PACKAGES = ./cluster ./cmd/dapple ./fsm ./test/conformance ./test/house $$(go list ./... | grep -v /dapple/test/)
OTHER_PACKAGES = ./test/system $$(go list ./test/... | grep -vE '/test/(conformance|house)$$')
# Go's own linker is faster than the C compiler's, but links Pebble's C code only on some systems.
QUICK_LINK = $(if $(filter glibc-x86_64,$(firstword $(shell getconf GNU_LIBC_VERSION 2>/dev/null))-$(shell uname -m)),-ldflags='-w -linkmode=internal')
FAILOVER_TEST = '^TestKillLeader$$'
# Without DAPPLE_LONG, make test leaves out the slowest tests. It also keeps temporary files in memory, if 4 GiB are free
# there and programs may run from there, because syncs to a disk cost a third of the tests' processor time.
ifndef DAPPLE_LONG
SKIP_SLOW = -skip "^($$(paste -s -d '|' test/slow-tests.txt))\$$"
IN_MEMORY = $(shell findmnt -n -b -o AVAIL,OPTIONS /dev/shm 2>/dev/null | awk '$$1 >= 4 * 2^30 && !/noexec/ { print "export TMPDIR=/dev/shm;"; exit }')
endif

test: ## run the unit tests, the recorded API stories, and a real cluster that loses its leader (TEST has more flags)
	@$(MAKE) --no-print-directory -k -j2 test-unit test-failover

test-unit:
	$(IN_MEMORY) $(GO_TEST) $(QUICK_LINK) $(SKIP_SLOW) $(TEST) $(UNIT_PACKAGES)

test-failover:
	$(IN_MEMORY) $(GO_TEST) -run $(FAILOVER_TEST) ./test/system

test-rest: ## run the tests that make test leaves out: whole clusters under faults, releases, the browser, the manual
	$(GO_TEST) $(TEST) -skip $(FAILOVER_TEST) $(OTHER_PACKAGES)

test-all: ## run every Go test at full size, also those against real storage servers (make ci runs the other checks too)
	DAPPLE_LONG=1 $(MAKE) -k test test-rest
	. scripts/go-env && DAPPLE_SERVERS=1 go test -count=1 -timeout 15m ./test/servers
	. scripts/go-env && go test -C deploy/kubernetes/check ./...

race: ## run all tests with the race detector (needs a C compiler)
	. scripts/go-env && go test -race -timeout 60m ./...

lint: ## check formatting, vet and the pinned linter
	scripts/lint

prose: ## check the prose of the Markdown pages
	scripts/prose

fuzz: ## run each fuzz target for one minute (FUZZ=10s for another time)
	scripts/fuzz $(FUZZ)

generate: ## generate command/*.pb.go again (needs protoc 3.21.12)
	go generate ./command

bench: ## measure a three-node cluster on this machine (WORKLOADS="register lookup")
	scripts/measure bench $(WORKLOADS)

compare: ## measure Dapple beside etcd, PostgreSQL and Rucio, those that are there
	scripts/compare

conformance: ## play the recordings of Rucio on a real three-node cluster
	scripts/check-cluster

rucio: ## run Rucio's own clients, the recordings on Rucio's server, and a move from it (needs RUCIO_SOURCE)
	bash .ci/run rucio

compose: ## check three containers: reads, writes, a stop and a start
	scripts/check-compose

compose-up: ## start three containers
	scripts/compose up

compose-down: ## stop them and keep their data
	scripts/compose down

docs: ## build the documentation into site/ (needs mkdocs 1.4 or newer)
	mkdocs build --strict

release: ## build archives, Debian packages and checksums into dist/
	scripts/release

ci: ## run every check that decides whether a change may land (GROUP="static race" for some)
	bash .ci/run $(GROUP)
