# Shortcuts; .ci/run is what decides.
.PHONY: help build demo test test-unit test-failover test-rest test-all race lint prose fuzz generate bench compare conformance rucio compose compose-up compose-down docs release ci

.DEFAULT_GOAL := build

# Every target has one line behind ##.
help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "make %-14s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

build: ## build the static binary bin/dapple
	scripts/build bin/dapple

demo: build ## build bin/dapple, and run a cluster of three nodes with example data (DEMO has more flags)
	bin/dapple dev --demo $(DEMO)

# Many tests wait, so several packages per processor run at a time. Rarer garbage collections save processor time.
PER_PROCESSOR = 2
GO_TEST = . scripts/go-env && GOGC=$${GOGC:-400} go test -p $$(($(PER_PROCESSOR) * $$(nproc 2>/dev/null || echo 2))) -timeout 40m
SHORT = $(if $(DAPPLE_LONG),,-short)
UNIT_PACKAGES = $$(go list ./... | grep -v /dapple/test/) ./test/kit/... ./test/conformance ./test/house
# The other packages below test are slow or need other programs. Linking each takes seconds, so a short run leaves them out.
SHORT_PACKAGES = $(UNIT_PACKAGES) ./test/goclient ./test/reference ./test/system
ALL_PACKAGES = ./...
# go test starts the packages in the order given. If a slow one came last, a processor would idle until it ends.
SLOW_PACKAGES = ./test/system ./cmd/dapple/program ./tools/storage/mover
SLOW_LONG_PACKAGES = ./test/readme ./catalogue/storage/rule ./test/custody ./test/browser ./test/monitoring ./test/compat ./test/mutation ./test/world
PACKAGES = $(SLOW_PACKAGES) $(if $(SHORT),$(SHORT_PACKAGES),$(SLOW_LONG_PACKAGES) $(ALL_PACKAGES))
OTHER_PACKAGES = $$(go list ./test/... | grep -vE '/test/(kit/.*|conformance|house)$$')

test: ## run the short tests, with a real cluster that loses its leader (TEST has more flags; DAPPLE_LONG=1 runs all at full size)
	$(GO_TEST) $(SHORT) $(TEST) $(PACKAGES)

test-unit:
	$(GO_TEST) $(SHORT) $(TEST) $(UNIT_PACKAGES)

test-failover:
	$(GO_TEST) -run '^TestKillLeader$$' ./test/system

test-rest: ## run the tests of the whole program, also the slow ones: clusters under faults, releases, the manual
	$(GO_TEST) $(TEST) $(OTHER_PACKAGES)

test-all: ## run every Go test at full size, also those against real storage servers (make ci runs other checks too)
	export RAPID_SEED=$${RAPID_SEED:-$$(date +%s)000} && echo "RAPID_SEED=$$RAPID_SEED" && DAPPLE_LONG=1 $(MAKE) test
	. scripts/go-env && DAPPLE_SERVERS=1 go test -count=1 -timeout 15m ./test/servers
	. scripts/go-env && go test -C deploy/kubernetes/check ./...

race: ## run all tests with the race detector (needs a C compiler)
	. scripts/go-env && go test -race -timeout 60m ./...

lint: ## check formatting, vet and the other linters
	scripts/lint

prose: ## check the prose of the Markdown pages
	. scripts/go-env && go test -count=1 -run Prose ./test/house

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
