# Targets for development. `make` without a target lists those with a ## description.
GO       ?= go
FUZZTIME ?= 30s
ROUNDS   ?= 30
DURATION ?= 10m
# Packages, and tests of one package, that run at the same time. These keep two cores busy; more only delay each other.
PACKAGES ?= 4
PARALLEL ?= 6
# Files of test-browser, and steps of test-mobile, that run at the same time.
BROWSERS ?= 2
ARGS     ?=

# Tests are compiled like the binary. So no package is compiled twice, and none needs the slower external linker.
# Only a debugger needs DWARF, and it builds its own binary. Stack traces and profiles work without it.
BUILD_FLAGS = -trimpath -gcflags=all=-dwarf=false
export CGO_ENABLED = 0
export GOFLAGS := $(filter-out $(BUILD_FLAGS),$(GOFLAGS)) $(BUILD_FLAGS)

# Most linters in golangci-lint are disabled, so their code needs no optimisation. The binary of conda-forge is built
# with an older Go, and refuses this module.
GOLANGCI = $(GO) run -gcflags='github.com/...=-N -l -dwarf=false' github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.16.0
comma    = ,
CORE     = ./storage/... ./cluster/... ./protocol/... ./hooks/... ./chat/... ./broker/...
RUNNER   = $(GO) run ./internal/test/runner
# Runs a suite of internal/test/runner/suites.go, with more flags of go test.
suite    = $(RUNNER) $(1) -p $(PACKAGES) -parallel $(PARALLEL) -timeout 30m $(2) $(ARGS)
# The same for tests that start programs. The cache of go test cannot see those, and a missing one must fail its test.
real-suite = MADANG_TEST_TOOLS=required $(call suite,$(1),-count=1 $(2))
# The same for tests that print times.
measuring-suite = $(call real-suite,$(1),-p 1 -parallel 2 -v $(2))
NODE_TEST = MADANG_TEST_TOOLS=required node --test --test-reporter=./web/test/reporter.mjs --test-timeout=1200000
VERSION = $(shell scripts/version.sh)

# Test nodes live briefly and have small heaps, so the garbage collector would take much of their time.
test test-simulated test-sockets test-portable race race-short race-core stress walk fault-search: export GOGC = 400
# The same holds for the compiler and the linter.
lint: export GOGC = 400
lint: export GOMEMLIMIT = 6GiB

.DEFAULT_GOAL := help
.DELETE_ON_ERROR:

# The groups that make help prints, as "Title: targets;". A described target that is in no group appears under "Other".
HELP_GROUPS = \
	Everyday: run build test lint web docs; \
	Set up and try: deps node live; \
	Generate and format: api-types story contract format-sdks; \
	Test the server: test-real test-faults test-simulated test-sockets test-portable test-full race race-short race-core \
		test-clients test-services conformance cover; \
	Test the pages and the manual: test-library test-stories test-browser test-engines test-hosts test-marketplace test-docs; \
	Test the SDKs: test-python test-kotlin test-swift test-dart test-sdks test-mobile ride; \
	Search for rare bugs: nightly stress walk fault-search fuzz crash chaos upgrade soak soak-messenger; \
	Static checks: compile systems lint-dense lint-workflows vulnerabilities; \
	Measure: lab; \
	Package and release: install package release apk licenses golden test-packages test-release;

.PHONY: help
help:
	@echo "usage: make TARGET"
	@awk -v groups='$(HELP_GROUPS)' ' \
		function show(name) { printf "  %-17s %s\n", name, text[name]; delete text[name] } \
		/^[a-z-]+:[^#]*## / { text[substr($$0, 1, index($$0, ":") - 1)] = substr($$0, index($$0, "## ") + 3) } \
		END { \
			for (g = 1; g < split(groups, group, "; *"); g++) { \
				split(group[g], part, ":"); \
				print "\n" part[1] ":"; \
				for (n = 1; n <= split(part[2], names, " "); n++) if (names[n] in text) show(names[n]); \
			} \
			for (name in text) { if (!others++) print "\nOther:"; show(name) } \
		}' Makefile

.PHONY: lab
lab: ## list the benchmarks and load tests, which lab/measure.mk defines
	@awk -F ':[^#]*## ' 'NF == 2 { printf "  %-17s %s\n", $$1, $$2 }' lab/measure.mk

.PHONY: build
build: ## build bin/madang, one static binary
	$(GO) build -ldflags '-w -X main.version=$(VERSION)' -o bin/madang ./cmd/madang

.PHONY: install
install: ## after make build, as root: the binary, the systemd units and the user madang; with DESTDIR only the files
	scripts/install.sh bin/madang '$(if $(DESTDIR),$(abspath $(DESTDIR)))'

ARCHS ?= amd64 arm64
.PHONY: package
package: bin/nfpm ## .deb, .rpm and image for each of ARCHS (amd64 arm64), and the file for Kubernetes, into dist/
	scripts/package.sh $(VERSION) $(addprefix linux/,$(ARCHS))

PLATFORMS ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64 windows/amd64
.PHONY: release
release: bin/nfpm ## make package, plus archives for Linux, macOS and Windows, and checksums: PLATFORMS=linux/amd64
	$(if $(filter windows/%,$(PLATFORMS)),scripts/deps.sh release)
	scripts/package.sh $(VERSION) $(PLATFORMS)

.PHONY: test-release
test-release: PLATFORMS = linux/$(shell $(GO) env GOARCH)
test-release: release ## on Debian: the binaries of archive, .deb, image and go install serve a chat and name their release
	MADANG_TEST_RELEASE=$(VERSION) MADANG_LOAD=full $(GO) test -tags real -count=1 -timeout 30m \
		-run '^Test(Release|GoInstall|LicensesAreCurrent)$$' ./deploy ./docs/test $(ARGS)

.PHONY: licenses
licenses: ## write deploy/licenses-go.txt, after a change of the linked modules
	$(GO) test -tags real -count=1 -run '^TestLicensesAreCurrent$$' ./deploy -update

bin/nfpm:
	GOBIN=$(CURDIR)/bin $(GO) install github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.49.1

.PHONY: run
run: build ## build, and start a node for development: ARGS='--set log.level=debug'
	./bin/madang serve --dev $(ARGS)

NET ?= 127.0.0.
.PHONY: node
node: build ## one of three nodes on this machine: make node N=1, N=2 and N=3, each in its own terminal
	./bin/madang serve --dev --data-dir madang-data/$(N) --set node.name=n$(N) \
		--set listeners.mqtt.bind=$(NET)$(N):1883 --set listeners.web.bind=$(NET)$(N):8080 \
		--set listeners.ops.bind=$(NET)$(N):8081 --set cluster.bind=$(NET)$(N):7946 --set cluster.bootstrap_expect=3 \
		--set cluster.join=$(NET)1:7946,$(NET)2:7946,$(NET)3:7946 $(ARGS)

.PHONY: test
test: ## run all tests that need only Go; ARGS are flags of go test
	$(call suite,unit)

.PHONY: test-real
test-real: testdata/mqttjs/node_modules/.done ## tests that start programs, such as madang, mosquitto and MQTT.js; after make deps
	scripts/deps.sh test unit
	$(call real-suite,real)

.PHONY: test-simulated
test-simulated: ## only the tests that run in simulated time
	$(call suite,simulated)

.PHONY: test-sockets
test-sockets: ## the simulated tests on real sockets and the wall clock, unless they depend on time
	MADANG_TEST_SOCKETS=1 $(call suite,simulated,-count=1)

.PHONY: test-faults
test-faults: ## real nodes under faults, under load and during an upgrade
	@# One package at a time, because the nodes of the others would starve those of a test under load.
	$(call real-suite,faults,-p 1)

.PHONY: stress
stress: ## find flaky tests among the new and changed ones: SINCE=COMMIT SIMULATED=200 REAL=10
	scripts/stress.sh -p $(PACKAGES) -parallel $(PARALLEL) $(ARGS)

KEYCLOAK_VERSION = 26.7.3
KEYCLOAK = bin/keycloak/.done-$(KEYCLOAK_VERSION)
.PHONY: test-services
test-services: testdata/webpush/node_modules/.done testdata/oidc/node_modules/.done $(KEYCLOAK) library build ## against third-party servers, such as SeaweedFS, and SSO with Keycloak and oidc-provider; needs micromamba and Maven
	scripts/deps.sh services browser
	scripts/services.sh
	@# The tests below have no network, so the last release must be built before them.
	$(GO) test -tags real -count=1 -run '^TestBinary$$' ./internal/test/release
	MADANG_TEST_SERVICES=1 $(call real-suite,services,-parallel 2 -exec '$(CURDIR)/scripts/isolated.sh')
	MADANG_TEST_SERVICES=1 $(call real-suite,postfix,-exec '$(CURDIR)/scripts/isolated.sh --all-users')
	scripts/isolated.sh env $(NODE_TEST) $(wildcard web/test/services/*.test.mjs)

# Keycloak is built for a database in memory, so each start has no realm yet. It must not ask this machine's D-Bus for users.
$(KEYCLOAK):
	scripts/deps.sh services
	rm -rf $(@D)
	mvn --batch-mode --quiet --strict-checksums dependency:copy -DoutputDirectory=$(@D) \
		-Dartifact=org.keycloak:keycloak-quarkus-dist:$(KEYCLOAK_VERSION):tar.gz
	cd $(@D) && tar -xzf *.tar.gz --strip-components=1 --no-same-owner && rm *.tar.gz
	DBUS_SYSTEM_BUS_ADDRESS=unix:path=$(@D)/no-bus scripts/isolated.sh $(@D)/bin/kc.sh build --db=dev-mem
	touch $@

.PHONY: test-clients
test-clients: bin/clients/phones/.done bin/clients/python/.done ## HiveMQ, Paho Java and Paho Python against real nodes; needs Maven and pip
	scripts/deps.sh clients
	MADANG_TEST_CLIENTS=1 $(call real-suite,clients,-skip Kotlin)

bin/clients/jvm/.done: testdata/jvm/pom.xml
	scripts/deps.sh clients
	rm -rf $(@D)
	mvn --batch-mode --quiet --file $< dependency:copy-dependencies -DoutputDirectory='$(CURDIR)/$(@D)'
	touch $@

bin/clients/phones/.done: bin/clients/jvm/.done $(wildcard testdata/jvm/*.java)
	javac -Xlint:all,-classfile -Werror -cp 'bin/clients/jvm/*' -d $(@D) testdata/jvm/*.java
	touch $@

bin/clients/python/.done: testdata/python/requirements.txt
	scripts/deps.sh clients
	rm -rf $(@D)
	python3 -m pip install --quiet --target $(@D) --requirement $<
	touch $@

# Runs tests of web/test/sdks for one client library. All five run the scenarios.
sdk-test = MADANG_SDK=$(1) $(NODE_TEST) --test-concurrency=2 $(patsubst %,web/test/sdks/%.test.mjs,$(2))
ALL_SCENARIOS = chat messenger network uploads
SCENARIOS ?= $(ALL_SCENARIOS)

VENV = $(CURDIR)/bin/sdk/python
PYTHON_EXAMPLES = examples/messenger/bot.py examples/bridge/bridge.py examples/import/stream.py $(wildcard examples/bot/*.py)
PYTEST = PYTHONPATH=$(CURDIR)/sdk/python/src $(VENV)/bin/pytest --quiet -p no:cacheprovider
# A build is too short to gain from the optimising compiler of the JVM.
export MAVEN_OPTS ?= -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xms512m

.PHONY: test-python
test-python: $(VENV)/.done library build ## the Python SDK, with its linters and the manual's examples
	cd sdk/python && $(VENV)/bin/ruff format --no-cache --check && $(VENV)/bin/ruff check --no-cache && $(VENV)/bin/mypy --cache-dir $(VENV)/mypy
	$(VENV)/bin/ruff format --config sdk/python/pyproject.toml --no-cache --check $(PYTHON_EXAMPLES)
	$(VENV)/bin/ruff check --config sdk/python/pyproject.toml --no-cache $(PYTHON_EXAMPLES)
	MYPYPATH=sdk/python/src $(VENV)/bin/mypy --config-file sdk/python/pyproject.toml --cache-dir $(VENV)/mypy $(PYTHON_EXAMPLES)
	$(PYTEST) $(wildcard sdk/python/tests/test_*.py)
	$(call sdk-test,python,$(filter-out messenger,$(SCENARIOS)))

$(VENV)/.done: sdk/python/requirements-dev.txt
	scripts/deps.sh clients
	python3 -m venv --clear $(@D)
	$(@D)/bin/pip install --quiet --no-compile --requirement $<
	touch $@

.PHONY: test-kotlin
test-kotlin: library build ## the Kotlin SDK, with ktlint; installs it into your local Maven repository
	scripts/deps.sh clients
	rm -rf sdk/kotlin/target
	mvn --batch-mode --quiet --file sdk/kotlin install
	for app in examples/kotlin sdk/kotlin/robolectric; do mvn --batch-mode --quiet --file $$app ktlint:check || exit; done
	$(call sdk-test,kotlin,$(SCENARIOS) golden-messenger)

SWIFT = scripts/toolchain.sh swift swift
# On Linux, the Observation library of Swift 6.0 refers to a function that its runtime does not export.
SWIFT_FLAGS = --scratch-path bin/swift -Xswiftc -warnings-as-errors $(if $(filter Linux,$(shell uname)),-Xlinker --allow-shlib-undefined)
SWIFT_SOURCES = --configuration sdk/swift/.swift-format --recursive Package.swift sdk/swift examples/swift

.PHONY: swift-build
swift-build:
	scripts/toolchain.sh swift --install
	$(SWIFT) build --build-tests $(SWIFT_FLAGS)

.PHONY: test-swift
test-swift: swift-build library build ## the Swift SDK, with swift-format; installs Swift if it is missing, which needs root
	$(SWIFT) format lint --strict $(SWIFT_SOURCES)
	$(SWIFT) test --skip-build --disable-swift-testing $(SWIFT_FLAGS)
	$(call sdk-test,swift,$(SCENARIOS) frozen golden golden-messenger)

DART = scripts/toolchain.sh dart dart --suppress-analytics
DART_PACKAGES = sdk/dart/.dart_tool/package_config.json
DART_SOURCES = $(DART_PACKAGES) $(wildcard sdk/dart/lib/*.dart sdk/dart/lib/src/*.dart sdk/dart/lib/src/*/*.dart sdk/dart/test/rider/*.dart)

$(DART_PACKAGES): sdk/dart/pubspec.yaml
	scripts/toolchain.sh dart --install
	$(DART) pub get --offline --directory sdk/dart
	touch $@

vpath %.dart sdk/dart/example sdk/dart/test/rider
bin/dart/rider bin/dart/terminal_chat: bin/dart/%: %.dart $(DART_SOURCES)
	mkdir -p $(@D)
	$(DART) compile exe --output $@ $<

bin/dart/page.js: page.dart $(DART_SOURCES)
	$(DART) compile js -O4 --output $@ $<

.PHONY: test-dart
test-dart: bin/dart/rider bin/dart/terminal_chat bin/dart/page.js library build ## the Dart SDK, also in Chromium; installs Dart with micromamba if it is missing
	scripts/deps.sh browser
	$(DART) format --output none --set-exit-if-changed sdk/dart
	$(DART) analyze --fatal-infos sdk/dart
	$(DART) run sdk/dart/test/all.dart
	$(call sdk-test,dart,$(SCENARIOS) dart-page frozen golden golden-messenger)

.PHONY: format-sdks
format-sdks: ## format the sources of the SDKs for Swift and Dart
	$(SWIFT) format --in-place $(SWIFT_SOURCES)
	$(DART) format sdk/dart

.PHONY: apk
apk: ## the Android sample, shrunk by R8 and signed, as examples/android/target/madang-sample.apk
	scripts/deps.sh android
	mvn --batch-mode --quiet --file sdk/kotlin install -Dmaven.test.skip
	examples/android/build.sh

.PHONY: test-sdks
test-sdks: test-python test-kotlin test-swift test-dart ## all four SDKs, plus their packages, the long scenarios and the Android sample
	scripts/deps.sh android
	examples/android/build.sh
	$(PYTEST) $(wildcard sdk/python/tests/long/test_*.py)
	rm -rf examples/kotlin/target sdk/kotlin/robolectric/target
	mvn --batch-mode --quiet --file examples/kotlin process-classes
	MADANG_TEST_CLIENTS=1 $(call real-suite,clients,-run Kotlin)
	$(call sdk-test,kotlin,view-model)
	$(call sdk-test,swift,manual view-model figures)
	$(call sdk-test,dart,manual view-model figures)
	MADANG_LONG=1 $(call sdk-test,python,network)
	for sdk in javascript kotlin swift dart; do MADANG_LONG=1 $(call sdk-test,$$sdk,messenger network) || exit; done

DEBIAN_ROOT ?= $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/madang/debian
.PHONY: test-packages
test-packages: library ## as root on Debian: the .deb under real systemd, the image with runc, the file for Kubernetes
	scripts/deps.sh packages browser
	scripts/services.sh kubernetes
	scripts/debian-root.sh '$(DEBIAN_ROOT)'
	$(MAKE) package ARCHS=$$($(GO) env GOARCH)
	MADANG_TEST_DEBIAN='$(abspath $(DEBIAN_ROOT))' $(call real-suite,packages,-v -exec 'unshare --net --mount')

.PHONY: test-full
test-full: ## test, test-real and test-faults with more clients, rounds and combinations
	MADANG_LOAD=full MADANG_TEST_SLOW=1 $(MAKE) -k test test-real test-faults ARGS='-count=1 $(subst ','\'',$(value ARGS))'

# With several processors, timers in simulated time can crash the race detector (https://go.dev/issue/78156).
RACE = -race -cpu 1 -count=1 -timeout 90m
.PHONY: race
race: ## the tests of make test with the race detector
	scripts/deps.sh race
	CGO_ENABLED=1 $(call suite,unit,$(RACE))

.PHONY: race-short
race-short: ## the race detector for tests that start goroutines, and for one story of each feature
	scripts/deps.sh race
	CGO_ENABLED=1 $(call suite,race-short,$(RACE) -short)

.PHONY: race-core
race-core: ## the race detector for the tests of broker, cluster and storage that start goroutines
	scripts/deps.sh race
	CGO_ENABLED=1 $(call suite,race-core,$(RACE) -short)

.PHONY: nightly
nightly: ## all checks, or some with STEPS='race chaos' or STEPS=failed; longer with ROUNDS=30 DURATION=10m FUZZTIME=30s
	scripts/nightly.sh

# go list -export compiles into the build cache. Unlike go test it links nothing, which would take most of the time.
.PHONY: compile
compile: ## compile all Go packages and their tests with each build tag, and run nothing
	for tags in '' real portable,trace; do $(GO) list -export -test -tags "$$tags" ./... >/dev/null || exit; done

# Code that never runs needs no optimisation, which saves a third of the time.
UNOPTIMISED = -gcflags='all=-N -l -dwarf=false'
.PHONY: systems
systems: ## build and vet for macOS and Windows
	for os in darwin windows; do \
		GOOS=$$os $(GO) build $(UNOPTIMISED) -o /dev/null ./cmd/madang && GOOS=$$os $(GO) vet -tags real $(UNOPTIMISED) ./... || exit; \
	done

.PHONY: test-portable
test-portable: ## the tests of the broker, with the sockets that it uses on macOS and Windows
	MADANG_TEST_SOCKETS=1 $(call suite,portable,-count=1 -tags portable)

.PHONY: lint
lint: lint-dense lint-workflows ## run golangci-lint, lint-dense and lint-workflows
	$(GOLANGCI) run ./...

# The lines of this commit may keep their dense forms until they change.
DENSE_SINCE = 195d61fc
.PHONY: lint-dense
lint-dense: ## in new and changed Go lines: state changed in an if header, && mixed with ||, more than 120 columns
	$(GO) run ./internal/test/dense $(DENSE_SINCE)

.PHONY: lint-workflows
lint-workflows: ## actionlint for .github/workflows
	$(GO) run github.com/rhysd/actionlint/cmd/actionlint@v1.7.12 $(wildcard .github/workflows/*.yml)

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
	MADANG_CRASH_ROUNDS=$(ROUNDS) $(call real-suite,crash,-timeout 60m)

CHAOS ?= Chaos
REPLICAS ?= 0
.PHONY: chaos
chaos: ## process, network, power and disk failures in clusters, ROUNDS (30) of each, with REPLICAS (0); more tests as root
	scripts/deps.sh chaos
	MADANG_CHAOS_ROUNDS=$(ROUNDS) MADANG_CHAOS_REPLICAS=$(REPLICAS) $(call measuring-suite,chaos,-timeout 120m -run '$(CHAOS)')

.PHONY: upgrade
upgrade: ## rolling upgrade from the last release and back under load, ROUNDS (30) times
	MADANG_UPGRADE_ROUNDS=$(ROUNDS) $(call measuring-suite,upgrade,-timeout 120m)

.PHONY: soak
soak: ## random load and faults on three nodes for DURATION (10m, up to 24h), to find leaks; more faults as root
	scripts/deps.sh chaos
	MADANG_SOAK=$(DURATION) $(call measuring-suite,soak,-timeout 26h)

USERS ?= 5000
RATE  ?= 300
CHURN ?= 10
.PHONY: soak-messenger
soak-messenger: ## find losses and leaks on three nodes: DURATION (10m), USERS (5000); RATE (300) and CHURN (10) a second
	MADANG_SOAK_MESSENGER=$(DURATION) MADANG_SOAK_USERS=$(USERS) MADANG_SOAK_RATE=$(RATE) MADANG_SOAK_CHURN=$(CHURN) \
		$(call measuring-suite,soak-messenger,-timeout 26h)

SEEDS ?= 1
.PHONY: walk
walk: ## the random walk over all calls: new seeds for DURATION (10m), or SEEDS (1) seeds from SEED on
	$(GO) test ./internal/test/walk -run '^TestWalk$$' -count=1 -v -timeout 25h \
		$(if $(SEED),-walk.seed=$(SEED) -walk.seeds=$(SEEDS),-walk.duration=$(DURATION)) $(ARGS)

.PHONY: fault-search
fault-search: ## clusters under overlapping faults: new seeds for DURATION (10m), or SEEDS (1) seeds from SEED on
	$(GO) test ./internal/test/faultsearch -run '^TestSearch$$' -count=1 -v -timeout 25h \
		$(if $(SEED),-search.seed=$(SEED) -search.seeds=$(SEEDS),-search.duration=$(DURATION)) $(ARGS)

RELEASE ?= $(error usage: make golden RELEASE=COMMIT)
.PHONY: golden
golden: ## record logs and data of a new release for compatibility tests: make golden RELEASE=COMMIT
	scripts/golden.sh $(RELEASE)

.PHONY: conformance
conformance: build ## the Eclipse Paho suites, from a checkout of eclipse/paho.mqtt.testing: make conformance SUITES=DIR
	scripts/conformance.sh '$(SUITES)'

include lab/measure.mk

.PHONY: web
web: web-check ## check and build the pages and the client library, into web/dist
	cd web && npm run build

.PHONY: web-check
web-check: library examples/live/node_modules/.done
	cd web && npm run check
	cd examples/live && npm run check
	cd examples/messenger && npm run check

examples/live/node_modules/.done: examples/live/package.json | web/node_modules/.done
	cd examples/live && npm install --no-package-lock --ignore-scripts --offline --no-audit --no-fund
	touch $@

.PHONY: live
live: library build examples/live/node_modules/.done ## a stream with a chat and a simulated audience, at http://localhost:3000; needs Node
	MADANG=$(CURDIR)/bin/madang node examples/live/start.mjs

.PHONY: api-types
api-types: web/node_modules/.done build ## write the types of all calls into the client library and the SDKs, after a change of a call
	node web/scripts/api-types.mjs

.PHONY: story
story: ## record testdata/story again, and write the examples of the reference from it
	$(GO) test ./internal/test/calls -run '^TestStory$$' -update
	$(GO) test ./docs/test -run TestReference -update

RULES ?=
.PHONY: contract
contract: library build ## record testdata/contract again from a real node; only some with RULES='3 12'
	node web/test/contract/record.mjs $(RULES)

web/node_modules/.done: web/package-lock.json
	cd web && npm ci --no-audit --no-fund --loglevel=error
	touch $@

.PHONY: library
library: web/node_modules/.done
	cd web/client && npm run prepack

# A test of web/test needs Chromium if it imports one of these helpers.
BROWSER_TESTS = $(shell grep -lE "\./(admin|browser|live|people|support)\.mjs" web/test/*.test.mjs)
# The files of the stories, and the start of their names. The reporter fails a file in which no test matches.
STORIES = $(patsubst %,web/test/%.test.mjs,support-story screens-story chat-push console chat-element chat messenger-example)
STORY_NAMES = a visitor asks|each entry of the story|a closed page shows one|an admin moderates|two lines give|two tabs with two names|the messenger of the manual

.PHONY: test-library
test-library: library build ## the tests of web that need no browser
	$(NODE_TEST) --test-concurrency=$(PACKAGES) $(filter-out $(BROWSER_TESTS),$(wildcard web/test/*.test.mjs web/client/src/*/*.test.mjs))
	$(call sdk-test,javascript,$(ALL_SCENARIOS))

LAPS ?= 5
RIDERS ?= javascript python kotlin swift dart
RIDER_dart = bin/dart/rider
RIDER_swift = swift-build
RIDER_python = $(VENV)/.done
RIDER_kotlin = sdk/kotlin/target/test-classes/madang/RiderKt.class
$(RIDER_kotlin): sdk/kotlin/pom.xml $(wildcard sdk/kotlin/src/*/kotlin/madang/*.kt sdk/kotlin/src/main/kotlin/madang/*/*.kt)
	scripts/deps.sh clients
	mvn --batch-mode --quiet --file sdk/kotlin process-test-classes

.PHONY: ride
ride: library build $(foreach name,$(RIDERS),$(RIDER_$(name))) ## each library of RIDERS on a bad network with failing nodes: LAPS (5), SEED
	RIDERS='$(RIDERS)' RIDE_LAPS=$(LAPS) RIDE_SEED=$(or $(SEED),$$$$) $(NODE_TEST) web/test/ride/ride.test.mjs

.PHONY: test-stories
test-stories: library build ## one story each for chat page, element, push, console and support, in Chromium
	scripts/deps.sh browser
	$(NODE_TEST) --test-concurrency=$(BROWSERS) --test-name-pattern='^($(STORY_NAMES))' $(STORIES)

.PHONY: test-browser
test-browser: testdata/browser/node_modules/.done examples/live/node_modules/.done library build ## all tests of the pages, in Chromium
	scripts/deps.sh browser
	MADANG_TEST_BROWSER=1 $(call real-suite,browser)
	$(NODE_TEST) --test-concurrency=$(BROWSERS) $(BROWSER_TESTS)

.PHONY: test-engines
test-engines: library build ## Firefox and WebKitGTK: stories, removals, drafts, the mouse wheel, box sizes and voice notes; needs micromamba
	scripts/deps.sh engines
	scripts/services.sh engines
	scripts/isolated.sh env $(NODE_TEST) $(wildcard web/test/engines/*.test.mjs)

.PHONY: test-marketplace
test-marketplace: library build ## docs/build/app.md in an empty Next.js project, in Chromium; installs it with npm
	scripts/deps.sh browser
	$(NODE_TEST) web/test/marketplace/marketplace.test.mjs

.PHONY: test-hosts
test-hosts: testdata/hosts/node_modules/.done library build ## the packed library in a Vue app and in a dialog of Radix, in Chromium; installs them with npm
	scripts/deps.sh browser
	$(NODE_TEST) web/test/hosts/hosts.test.mjs

export EXPO_OFFLINE = 1
export EXPO_NO_TELEMETRY = 1
MOBILE = mobile-package mobile-sample mobile-jest mobile-node mobile-check
.PHONY: test-mobile
test-mobile: ## the package for React Native: linter, Jest, bundles for Android and iOS, the sample in Chromium
	scripts/deps.sh browser
	$(MAKE) -j$(BROWSERS) -k --output-sync $(MOBILE)

# The steps of test-mobile, the longest first. The first two make bundles with Expo.
.PHONY: $(MOBILE) mobile-build
$(MOBILE): mobile-build
$(filter-out mobile-check,$(MOBILE)): build
mobile-build: mobile/node_modules/.done library
	cd mobile && npm run build
BUNDLE_TESTS = mobile/test/package.test.mjs mobile/test/sample.test.mjs
mobile-package:
	$(NODE_TEST) --test-concurrency=1 $(BUNDLE_TESTS)
mobile-sample:
	node mobile/test/browser/export.mjs
	$(NODE_TEST) --test-concurrency=1 $(wildcard mobile/test/browser/*.test.mjs)
mobile-jest:
	cd mobile && npm test -- --runInBand
mobile-node:
	$(NODE_TEST) --test-concurrency=$(BROWSERS) $(filter-out $(BUNDLE_TESTS),$(wildcard mobile/test/*.test.mjs))
mobile-check:
	cd mobile && npm run check

mobile/node_modules/.done: mobile/package-lock.json
	cd mobile && npm ci --ignore-scripts --prefer-offline --no-audit --no-fund --loglevel=error
	touch $@

.PHONY: cover
cover: ## coverage of storage, cluster, protocol, hooks, chat and broker, by package
	rm -rf bin/cover && mkdir -p bin/cover
	$(GO) test -parallel $(PARALLEL) -timeout 30m -cover -coverpkg=$(subst $() ,$(comma),$(CORE)) \
		$(CORE) ./internal/test/... -args -test.gocoverdir=$(CURDIR)/bin/cover
	$(GO) tool covdata percent -i=bin/cover

DEPS ?= test unit race chaos clients swift browser
.PHONY: deps
deps: ## install the Debian packages for all tests of .ci/run; for make nightly with DEPS=all
	scripts/deps.sh --install $(DEPS)

# Installs what .ci/run needs besides Debian's packages, so that it can do that in the background.
.PHONY: toolchains
toolchains: $(patsubst %,%/node_modules/.done,web mobile docs examples/live testdata/mqttjs) $(VENV)/.done \
		bin/clients/jvm/.done bin/clients/python/.done $(DART_PACKAGES)
	scripts/toolchain.sh swift --install

# npm ci empties node_modules first, so .done exists only after a complete install.
testdata/mqttjs/node_modules/.done: testdata/mqttjs/package-lock.json
	scripts/deps.sh test
	cd $(@D)/.. && npm ci --no-audit --no-fund --loglevel=error
	touch $@

testdata/webpush/node_modules/.done: testdata/webpush/package-lock.json
	scripts/deps.sh services
	cd $(@D)/.. && npm ci --no-audit --no-fund --loglevel=error
	touch $@

testdata/oidc/node_modules/.done: testdata/oidc/package-lock.json
	cd $(@D)/.. && npm ci --ignore-scripts --no-audit --no-fund --loglevel=error
	touch $@

testdata/hosts/node_modules/.done: testdata/hosts/package-lock.json
	cd $(@D)/.. && npm ci --ignore-scripts --no-audit --no-fund --loglevel=error
	touch $@

testdata/browser/node_modules/.done: testdata/browser/package-lock.json
	scripts/deps.sh browser
	cd $(@D)/.. && npm ci --no-audit --no-fund --loglevel=error
	touch $@

.PHONY: docs
docs: docs/node_modules/.done ## build the manual as a site and check its links, into docs/.vitepress/dist
	cd docs && npm run build
	@echo "To read it: npm run preview --prefix docs"

.PHONY: docs-check
docs-check: docs/node_modules/.done
	cd docs && npm run check

.PHONY: test-docs
test-docs: docs docs-check web/node_modules/.done ## the site's types and format, and its search and layout in Chromium
	$(NODE_TEST) docs/test/site.test.mjs

docs/node_modules/.done: docs/package-lock.json
	cd docs && npm ci --ignore-scripts --no-audit --no-fund --loglevel=error
	touch $@
