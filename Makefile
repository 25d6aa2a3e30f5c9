# Targets for development. `make` without a target lists those with a ## description.
GO       ?= go
FUZZTIME ?= 30s
ROUNDS   ?= 30
DURATION ?= 10m
BENCH    ?= .
RACE     ?= $(SIMULATED)
# Packages, and tests of one package, that run at the same time. These keep two cores busy; more only delay each other.
PACKAGES ?= 4
PARALLEL ?= 6
# Files of test-browser, and steps of test-mobile, that run at the same time.
BROWSERS ?= 2
ARGS     ?=

# Tests are compiled like the binary. So no package is compiled twice, and none needs the slower external linker.
export CGO_ENABLED = 0
export GOFLAGS := $(GOFLAGS) -trimpath

GOLANGCI = $(GO) run github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.15.0
comma    = ,
CORE     = ./storage/... ./cluster/... ./hooks/... ./broker/...
# These packages run nodes in simulated time.
SIMULATED = $(addprefix ./internal/test/,node cluster faults authority plain gohooks pushes desk sim) ./cluster ./cluster/peer ./api ./broker ./files ./files/archive ./files/blob ./hooks/... ./internal/app ./storage/leader
# Real nodes under faults, under load and during an upgrade.
FAULTS   = ./internal/test/chaos ./internal/test/load ./internal/test/upgrade
# These start first, so that the other packages run while they wait.
SLOWEST  = ./internal/cli ./docs ./internal/test/node ./internal/test/interop ./storage
OTHERS   = $(filter-out $(FAULTS),$(patsubst $(shell $(GO) list -m)%,.%,$(shell $(GO) list ./...)))
TEST     = scripts/test.sh -p $(PACKAGES) -parallel $(PARALLEL) -timeout 30m $(ARGS)
VERSION := $(shell git describe --tags --always --dirty 2>/dev/null || echo devel)

# Fails if no test name contains the word. Otherwise a target that runs no tests would succeed.
some-tests = @$(GO) test -list $(1) $(or $(2),./...) | grep -q '^Test' || { echo "no test is called ...$(1)..." >&2; exit 1; }

# Test nodes live briefly and have small heaps, so the garbage collector would take much of their time.
test test-simulated race: export GOGC = 400

.DEFAULT_GOAL := help
.DELETE_ON_ERROR:

.PHONY: help
help:
	@echo "usage: make TARGET"; echo
	@sed -nE 's/^([a-z-]+):[^#]*## (.*)/  \1\t\2/p' $(MAKEFILE_LIST) | expand -t 18

.PHONY: build
build: ## bin/madang, one static binary
	$(GO) build -ldflags '-X main.version=$(VERSION)' -o bin/madang ./cmd/madang

.PHONY: install
install: ## after make build, as root: the binary, the systemd units and the user madang; with DESTDIR only the files
	scripts/install.sh bin/madang '$(if $(DESTDIR),$(abspath $(DESTDIR)))'

ARCHS ?= amd64 arm64
.PHONY: package
package: bin/nfpm ## .deb, .rpm and image for each of ARCHS (amd64 arm64), and the file for Kubernetes, into dist/
	scripts/package.sh $(VERSION) $(ARCHS)

bin/nfpm:
	GOBIN=$(CURDIR)/bin $(GO) install github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.48.0

.PHONY: run
run: build ## build, then start a node for development: make run ARGS='--set log.level=debug'
	./bin/madang serve --dev $(ARGS)

NET ?= 127.0.0.
.PHONY: node
node: build ## one of three nodes on this machine: make node N=1, N=2 and N=3, each in its own terminal
	./bin/madang serve --dev --data-dir madang-data/$(N) --set node.name=n$(N) \
		--set listeners.mqtt.bind=$(NET)$(N):1883 --set listeners.web.bind=$(NET)$(N):8080 \
		--set listeners.ops.bind=$(NET)$(N):8081 --set cluster.bind=$(NET)$(N):7946 --set cluster.bootstrap_expect=3 \
		--set cluster.join=$(NET)1:7946,$(NET)2:7946,$(NET)3:7946 $(ARGS)

.PHONY: test
test: deps ## all tests except those of test-faults, test-clients, test-services, test-mobile and test-browser; ARGS are flags of go test
	$(GO) vet ./...
	$(TEST) $(SLOWEST) $(OTHERS)

.PHONY: test-simulated
test-simulated: deps ## only the packages that run nodes in simulated time
	$(TEST) $(SIMULATED)

.PHONY: test-sockets
test-sockets: deps ## the same tests on real sockets and the wall clock, as far as they do not depend on time
	MADANG_TEST_SOCKETS=1 $(TEST) $(SIMULATED)

.PHONY: test-faults
test-faults: deps ## real nodes under faults, under load and during an upgrade
	$(TEST) $(FAULTS)

.PHONY: test-services
test-services: testdata/webpush/node_modules/.done ## tests against servers and tools that others wrote, such as SeaweedFS; installs them, with micromamba
	scripts/deps.sh services
	scripts/services.sh
	MADANG_TEST_SERVICES=1 $(GO) test -vet=off -count=1 -timeout 30m -exec '$(CURDIR)/scripts/isolated.sh' $(ARGS) ./internal/test/services

.PHONY: test-clients
test-clients: bin/clients/phones/.done bin/clients/python/.done examples/kotlin/target/.done ## the HiveMQ client, Paho Java, Paho Python and examples/kotlin against real nodes; installs them, with Maven and pip
	scripts/deps.sh clients
	MADANG_TEST_CLIENTS=1 $(GO) test -vet=off -count=1 -parallel $(PARALLEL) -timeout 30m $(ARGS) ./internal/test/stock

bin/clients/jvm/.done: testdata/jvm/pom.xml
	scripts/deps.sh clients
	rm -rf $(@D)
	mvn --batch-mode --quiet --file $< dependency:copy-dependencies -DoutputDirectory='$(CURDIR)/$(@D)'
	touch $@

bin/clients/phones/.done: bin/clients/jvm/.done $(wildcard testdata/jvm/*.java)
	javac -Xlint:all,-classfile -Werror -cp 'bin/clients/jvm/*' -d $(@D) testdata/jvm/*.java
	touch $@

# The build also runs ktlint, and checks that Android has each class that the example uses.
examples/kotlin/target/.done: examples/kotlin/pom.xml examples/kotlin/.editorconfig $(wildcard examples/kotlin/src/main/kotlin/*/*.kt)
	scripts/deps.sh clients
	rm -rf $(@D)
	cd examples/kotlin && mvn --batch-mode --quiet process-classes
	touch $@

bin/clients/python/.done: testdata/python/requirements.txt
	scripts/deps.sh clients
	rm -rf $(@D)
	python3 -m pip install --quiet --target $(@D) --requirement $<
	touch $@

DEBIAN_ROOT ?= $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/madang/debian
.PHONY: test-packages
test-packages: web/node_modules/.done ## as root on Debian: the .deb under real systemd, the image with runc, the file for Kubernetes
	scripts/deps.sh packages browser
	scripts/services.sh kubernetes
	scripts/debian-root.sh '$(DEBIAN_ROOT)'
	$(MAKE) package ARCHS=$$($(GO) env GOARCH)
	MADANG_TEST_DEBIAN='$(abspath $(DEBIAN_ROOT))' $(GO) test -vet=off -count=1 -timeout 30m -v $(ARGS) \
		-exec 'unshare --net --mount' ./internal/test/packages

.PHONY: test-full
test-full: ## test and test-faults with more clients, rounds and combinations
	MADANG_LOAD=full MADANG_TEST_SLOW=1 $(MAKE) test test-faults

# With several processors, timers in simulated time can crash the race detector (https://go.dev/issue/78156).
# .ci/run gives this target only the idle time of the processors, so its timeout is longer.
.PHONY: race
race: deps ## the simulated tests with the race detector; other packages with RACE=./broker/...
	scripts/deps.sh race
	CGO_ENABLED=1 $(TEST) -timeout 60m -race -short -cpu 1 $(RACE)

.PHONY: nightly
nightly: ## all checks that .ci/run leaves out; longer with ROUNDS=30 DURATION=10m FUZZTIME=30s
	scripts/nightly.sh

# Code that never runs needs no optimisation, which saves a third of the time.
UNOPTIMISED = -gcflags='all=-N -l -dwarf=false'
.PHONY: systems
systems: ## build and vet for macOS and Windows
	for os in darwin windows; do \
		GOOS=$$os $(GO) build $(UNOPTIMISED) -o /dev/null ./cmd/madang && GOOS=$$os $(GO) vet $(UNOPTIMISED) ./... || exit; \
	done

.PHONY: test-portable
test-portable: deps ## the tests of the broker, with the sockets that it uses on macOS and Windows
	MADANG_TEST_SOCKETS=1 $(TEST) -tags portable ./broker/... ./internal/test/node

.PHONY: lint
lint: ## golangci-lint with .golangci.yml, gofumpt included
	$(GOLANGCI) run ./...

.PHONY: vulnerabilities
vulnerabilities: ## govulncheck, where its database can be reached
	@if curl -fsS -m 10 -o /dev/null https://vuln.go.dev/index/db.json; then \
		$(GO) run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./...; \
	else echo "SKIPPED: the database of govulncheck cannot be reached"; fi

.PHONY: fuzz
fuzz: ## every fuzz target, each for FUZZTIME (30s)
	scripts/fuzz.sh $(FUZZTIME)

.PHONY: crash
crash: ## kill and power-cut tests, ROUNDS (30) of each
	$(call some-tests,Crash)
	MADANG_CRASH_ROUNDS=$(ROUNDS) $(GO) test -count=1 -timeout 60m -run Crash ./...

CHAOS ?= Chaos
.PHONY: chaos
chaos: ## process, network, power and disk failures in clusters, ROUNDS (30) of each; more tests as root
	scripts/deps.sh chaos
	$(call some-tests,$(CHAOS),./internal/test/chaos)
	MADANG_CHAOS_ROUNDS=$(ROUNDS) $(GO) test -count=1 -timeout 120m -p 1 -v -run '$(CHAOS)' ./internal/test/chaos ./internal/cli

.PHONY: upgrade
upgrade: ## rolling upgrade from the last release and back under load, ROUNDS (30) times
	MADANG_UPGRADE_ROUNDS=$(ROUNDS) $(GO) test -count=1 -timeout 120m -v ./internal/test/upgrade

.PHONY: soak
soak: ## random load and faults on three nodes for DURATION (10m, up to 24h), to find leaks; more faults as root
	scripts/deps.sh chaos
	MADANG_SOAK=$(DURATION) $(GO) test -count=1 -timeout 26h -v -run '^TestS(oak|lope)$$' ./internal/test/chaos

RELEASE ?= $(error usage: make golden RELEASE=COMMIT)
.PHONY: golden
golden: ## record logs and data of a new release for compatibility tests: make golden RELEASE=COMMIT
	scripts/golden.sh $(RELEASE)

.PHONY: conformance
conformance: build ## the Eclipse Paho suites, from a checkout of eclipse/paho.mqtt.testing: make conformance SUITES=DIR
	scripts/conformance.sh '$(SUITES)'

.PHONY: bench
bench: ## Go benchmarks: make bench BENCH=Apply
	$(GO) test -run '^$$' -bench '$(BENCH)' -benchmem ./...

.PHONY: trace
trace: ## when a single message passes each step, on one node and on three
	$(GO) test -tags trace -count=1 -v ./internal/test/latency

.PHONY: figures
figures: ## times and memory of files, push, monitoring and tickets, for docs/performance.md; writes 10 GB of temporary files
	MADANG_FIGURES=1 $(GO) test -count=1 -timeout 30m -v -p 1 -run TestFigure ./internal/test/load ./internal/test/desk

.PHONY: bench-peers
bench-peers: ## compare with other brokers, into docs/performance.md: make bench-peers ARGS='-rows room -runs 1 -out -'
	scripts/deps.sh peers
	$(GO) run ./internal/lab/peers $(ARGS)

.PHONY: bench-hostile
bench-hostile: ## effect of hostile clients on others, compared with mosquitto, into docs/hostile.md
	scripts/deps.sh peers
	$(GO) run ./internal/lab/peers -hostile -peers mosquitto -out docs/hostile.md $(ARGS)

.PHONY: load
load: ## tests under load with ten times as many clients and packets as in make test-faults
	MADANG_LOAD=full $(GO) test -count=1 -timeout 30m -v ./internal/test/load

CLIENTS ?= 8000
.PHONY: storm
storm: ## CLIENTS (8000) stored sessions that reconnect at once after a node failure, with one node and three
	$(call some-tests,ReconnectStorm)
	MADANG_STORM_CLIENTS=$(CLIENTS) $(GO) test -count=1 -timeout 30m -v -run ReconnectStorm ./internal/test/load

.PHONY: web
web: web/node_modules/.done ## build the pages and the client library into web/dist, after their linter and type check
	cd web && npm run check && npm run build
	cd web/client && npm run prepack

.PHONY: api-types
api-types: web/node_modules/.done build ## write the types of all calls into the client library, after a change of a call
	node web/scripts/api-types.mjs

RULES ?=
.PHONY: contract
contract: web/node_modules/.done build ## record testdata/contract again from a real node; only some with RULES='3 12'
	cd web/client && npm run prepack
	node web/test/contract/record.mjs $(RULES)

web/node_modules/.done: web/package-lock.json
	cd web && npm ci --no-audit --no-fund --loglevel=error
	touch $@

.PHONY: test-browser
test-browser: testdata/browser/node_modules/.done web/node_modules/.done build ## tests with a real Chromium
	$(call some-tests,Browser,./internal/test/interop)
	MADANG_TEST_BROWSER=1 $(GO) test -count=1 -timeout 30m -run Browser ./internal/test/interop
	cd web/client && npm run prepack
	node --test --test-reporter=spec --test-concurrency=$(BROWSERS) --test-timeout=600000 web/test/*.test.mjs

MOBILE = mobile-package mobile-sample mobile-jest mobile-node mobile-check
.PHONY: test-mobile
test-mobile: export EXPO_OFFLINE = 1
test-mobile: export EXPO_NO_TELEMETRY = 1
test-mobile: mobile/node_modules/.done web/node_modules/.done build ## the package for React Native: linter, Jest, bundles for Android and iOS, the sample in Chromium
	scripts/deps.sh browser
	cd web/client && npm run prepack
	cd mobile && npm run build
	$(MAKE) -j$(BROWSERS) -k --output-sync $(MOBILE)

# The steps of test-mobile, the longest first.
.PHONY: $(MOBILE)
NODE_TEST = node --test --test-reporter=spec --test-concurrency=1 --test-timeout=1200000
mobile-package:
	$(NODE_TEST) mobile/test/package.test.mjs
mobile-sample:
	node mobile/test/browser/export.mjs
	$(NODE_TEST) mobile/test/browser/*.test.mjs
mobile-jest:
	cd mobile && npm test -- --runInBand
mobile-node:
	$(NODE_TEST) $(filter-out %/package.test.mjs,$(wildcard mobile/test/*.test.mjs)) web/test/library-native.test.mjs
mobile-check:
	cd mobile && npm run check

mobile/node_modules/.done: mobile/package-lock.json
	cd mobile && npm ci --ignore-scripts --prefer-offline --no-audit --no-fund --loglevel=error
	touch $@

.PHONY: cover
cover: deps ## coverage of storage, cluster, hooks and broker, by package
	rm -rf bin/cover && mkdir -p bin/cover
	$(GO) test -parallel $(PARALLEL) -timeout 30m -cover -coverpkg=$(subst $() ,$(comma),$(CORE)) \
		$(CORE) ./internal/test/... -args -test.gocoverdir=$(CURDIR)/bin/cover
	$(GO) tool covdata percent -i=bin/cover

.PHONY: deps
deps: testdata/mqttjs/node_modules/.done bin/gotestsum ## install what the tests need (Debian packages, npm modules)
	scripts/deps.sh test unit

bin/gotestsum:
	GOBIN=$(CURDIR)/bin $(GO) install gotest.tools/gotestsum@v1.13.0

# npm ci empties node_modules first, so .done exists only after a complete install.
testdata/mqttjs/node_modules/.done: testdata/mqttjs/package-lock.json
	scripts/deps.sh test
	cd $(@D)/.. && npm ci --no-audit --no-fund --loglevel=error
	touch $@

testdata/webpush/node_modules/.done: testdata/webpush/package-lock.json
	scripts/deps.sh services
	cd $(@D)/.. && npm ci --no-audit --no-fund --loglevel=error
	touch $@

testdata/browser/node_modules/.done: testdata/browser/package-lock.json
	scripts/deps.sh browser
	cd $(@D)/.. && npm ci --no-audit --no-fund --loglevel=error
	touch $@
