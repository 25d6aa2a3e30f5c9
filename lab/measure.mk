# The targets that measure. The Makefile includes them, so run them in the root of the clone; `make lab` lists them.
BENCH ?= .

.PHONY: bench
bench: ## Go benchmarks: make bench BENCH=Apply
	$(GO) test -tags real -run '^$$' -bench '$(BENCH)' -benchmem ./...

.PHONY: trace
trace: ## the time at which a message passes each step, on one node and on three
	$(call real-suite,trace,-tags trace -v)

.PHONY: distance
distance: ## round trips of a message and a CONNECT with 100 ms between nodes, in simulated time, for lab/DESIGN.md
	$(GO) test -count=1 -v -run '^TestDistance' -parallel 1 ./internal/test/cluster $(ARGS)

.PHONY: figures
figures: ## times of an upload and of push notifications, for docs/reference/performance.md
	MADANG_FIGURES=1 $(call measuring-suite,figures)

.PHONY: growth
growth: ## housekeeping with a year of data of USERS (5000) and ten times as many, and an overload
	MADANG_GROWTH_USERS=$(USERS) $(call measuring-suite,growth,-timeout 4h)

.PHONY: bench-peers
bench-peers: ## compare with other brokers, into docs/reference/benchmarks.md: make bench-peers ARGS='-rows room -runs 1 -out -'
	scripts/deps.sh peers
	$(GO) run ./lab/peers $(ARGS)

.PHONY: bench-waits
bench-waits: library build ## chat page latency on a slow link, against the last release; 10 minutes: ARGS='--rows visit --trace'
	scripts/deps.sh browser
	MADANG_WAITS='$(ARGS)' MADANG_TEST_TOOLS=required $(GO) test -tags real -count=1 -timeout 30m -v -run '^TestWaits$$' ./internal/test/interop

.PHONY: bench-live
bench-live: library build ## the live layout at 200 messages a second, also on a slow phone or link; 8 minutes: ARGS='--minutes 1'
	scripts/deps.sh browser
	node web/test/live-figures.mjs $(ARGS)

.PHONY: bench-crowd
bench-crowd: ## a crowd arrives at real nodes, as lab/DESIGN.md describes: ARGS='-runs 3 storm reading'
	MADANG_CROWD='$(ARGS)' $(GO) test -tags real -count=1 -timeout 0 -v -run '^TestBench$$' ./internal/test/load

.PHONY: bench-hostile
bench-hostile: ## effect of hostile clients on others, compared with mosquitto, into docs/reference/benchmarks.md
	scripts/deps.sh peers
	$(GO) run ./lab/peers -hostile -peers mosquitto $(ARGS)

.PHONY: load
load: ## tests under load with ten times as many clients and packets as in make test-faults
	MADANG_LOAD=full $(call measuring-suite,load)

CLIENTS ?= 8000
.PHONY: storm
storm: ## CLIENTS (8000) stored sessions that reconnect at once after a node failure, with one node and three
	MADANG_STORM_CLIENTS=$(CLIENTS) $(call measuring-suite,storm)
