# `make help` lists the targets. `make run`, `make build` and `make check` need
# only Go; `make test` installs the other tools that the tests use.

SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c
.DELETE_ON_ERROR:
.DEFAULT_GOAL := help

GO    ?= go
BIN   := bin/sotto
TOOLS := $(CURDIR)/.tools

# Every Go command uses the same settings, so that the build, the linters and
# the tests share one build cache. -trimpath makes that cache independent of
# the checkout's directory, and omitting debug data shortens every compilation.
# Only the race detector enables cgo.
export GO
export CGO_ENABLED ?= 0
BUILD_FLAGS := -trimpath -gcflags=all=-dwarf=false
export GOFLAGS := $(filter-out $(BUILD_FLAGS),$(shell $(GO) env GOFLAGS)) $(BUILD_FLAGS)

# The linters are pinned here and in internal/lab/lint/go.mod, so that they add
# no dependency to the module. The version is part of the file name.
GOFUMPT  := $(TOOLS)/gofumpt-v0.12.0
MISSPELL := $(TOOLS)/misspell-v0.3.4

# Source files, without generated and installed trees.
SOURCES    = find . \( -name node_modules -o -name .git -o -name .tools -o -name dist -o -name testdata -o -path ./bin -o -path ./web/e2e/out \) -prune -o -type f
GO_FILES   = $(SOURCES) -name '*.go' ! -name '*_bpfel.go' -print0
TEXT_FILES = $(SOURCES) \( -name '*.go' -o -name '*.md' -o -name '*.ts' -o -name '*.mjs' -o -name '*.css' -o -name '*.html' -o -name '*.sh' -o -name Makefile \) -print0

# Duration of each fuzz target and of each soak test.
FUZZTIME ?= 10m
SOAKTIME ?= 10m

# `make compare`: runs per server and scenario, seconds per run, the report
# file, and further flags (`-scenarios fan,idle -servers sotto,bare-pion`).
COMPARE_RUNS    ?= 3
COMPARE_SECONDS ?= 10
COMPARE_RELEASE ?= 812db1cf
COMPARE_REPORT  ?= bin/compare.html
COMPARE_FLAGS   ?=

# `make cluster`: further flags (`-port 9443 -nodes 5 -restart 1m`).
CLUSTER_FLAGS ?=

# `make dist`: the architectures, a version number other than the source's, the
# SSH and OpenPGP signing keys (default: development keys in .tools), and the
# lifetime of the update feed.
ARCHS       ?= amd64 arm64
VERSION     ?=
SIGNING_KEY ?=
APT_KEY     ?=
FEED_DAYS   ?= 90

# Tests that start the appliance use the binary from `make build`.
WITH_BINARY = SOTTO_BIN=$(CURDIR)/$(BIN)

# The steps of the gate (scripts/steps.sh). `generated` and `web` rewrite files
# that the others read. Browser tests leave much of the CPU idle, so the linters
# and the compiler run behind those that tolerate it.
GATE := deps+build generated web e2e-exclusive e2e-shared+lint+go-compile go-test

# The steps of the acceptance suite SUITE, or of all.
SUITE_STEPS = parts=$$(scripts/suite.sh -list $(SUITE)); suites=$$(printf 'suite-%s ' $$parts)

.PHONY: help run cluster build dist check test acceptance deps e2e pages fuzz soak generate bench timing compare \
        lint gofumpt analyze misspell unit go-compile go-test e2e-exclusive e2e-shared race web generated cross

## run: build and serve on https://localhost:8443 (needs only Go)
run: build
	@exec $(BIN) serve

## cluster: try three nodes and PostgreSQL on https://localhost:8443 (needs Go and PostgreSQL)
cluster: build
	$(GO) build -o bin/sotto-localcluster ./internal/lab/localcluster
	@exec bin/sotto-localcluster -sotto $(BIN) $(CLUSTER_FLAGS)

## build: build the static binary bin/sotto
build:
	$(GO) build -o $(BIN) ./cmd/sotto

## dist: build packages, tarballs, an OCI image, SBOMs, an apt repository and an update feed in dist/
dist:
	$(GO) run -C deploy/dist . -arch '$(ARCHS)' -version '$(VERSION)' -key '$(abspath $(SIGNING_KEY))' \
	  -apt-key '$(abspath $(APT_KEY))' -feed-days $(FEED_DAYS)

## check: build, vet, lint and run the short Go tests (needs only Go)
check:
	@scripts/steps.sh build lint unit

## test: install the test tools and run the gate, browsers included, then SUITE=name if set (needs root)
test:
	@$(if $(SUITE),$(SUITE_STEPS),suites=); scripts/steps.sh $(GATE) $$suites

## acceptance: run the wide test suites, or one of them with SUITE=name (needs root)
acceptance:
	@$(SUITE_STEPS); scripts/steps.sh deps+build $$suites

## deps: install the apt and npm packages that the tests need
deps:
	@scripts/deps.sh

## e2e: run the browser tests of the gate
e2e: build
	$(WITH_BINARY) node web/e2e/run.mjs

## pages: check every screen of the web client in every size and language
pages: suite-screens

## fuzz: run every fuzz target for FUZZTIME (default 10m)
fuzz:
	@scripts/fuzz.sh $(FUZZTIME)

## soak: run every soak test for SOAKTIME (default 10m), one at a time
soak: build
	@scripts/deps.sh soak || echo "soak: tests whose tools are missing are skipped" >&2
	@$(WITH_BINARY) SOTTO_SOAK=$(SOAKTIME) scripts/suite.sh soak

## generate: regenerate the generated files
generate:
	$(GO) generate ./...

## bench: run every benchmark (one JSON object each), then `make timing`
bench: build
	@names=$$($(BIN) bench -list); for name in $$names; do $(BIN) bench "$$name" -json; done
	@$(MAKE) --no-print-directory timing >&2

## timing: run the timing assertions and the impairment series (needs root and an idle machine)
timing:
	@scripts/steps.sh deps+build suite-timing

## compare: benchmark Sotto and other servers in one interleaved run
compare: build
	@scripts/deps.sh compare || echo "compare: Janus and coturn may be left out" >&2
	$(GO) build -o bin/sotto-peer ./bench/peer
	$(GO) build -o bin/sotto-compare ./bench/compare
	@$(MAKE) --no-print-directory bin/sotto-$(COMPARE_RELEASE)
	@exec bin/sotto-compare -sotto $(BIN) -release bin/sotto-$(COMPARE_RELEASE) -peer bin/sotto-peer -runs $(COMPARE_RUNS) -seconds $(COMPARE_SECONDS) \
	  -report $(COMPARE_REPORT) -results bin/compare.jsonl $(COMPARE_FLAGS)

# The baseline of `make compare`, built from the repository's history.
bin/sotto-$(COMPARE_RELEASE):
	@set -e; source=$$(mktemp -d); trap 'rm -rf "$$source"' EXIT; \
	  git archive -o "$$source/source.tar" $(COMPARE_RELEASE); tar -xf "$$source/source.tar" -C "$$source"; \
	  $(GO) build -C "$$source" -buildvcs=false -o $(CURDIR)/$@ ./cmd/sotto

## help: print this list
help:
	@sed -n 's/^## \([a-z0-9-]*\): \(.*\)/  make \1\t\2/p' $(MAKEFILE_LIST) | expand -t 19

# ---- steps of check, test and acceptance ----

lint: gofumpt analyze misspell
	@$(GO) run ./internal/tests/archtest/sizereport

gofumpt: $(GOFUMPT)
	@bad=$$($(GO_FILES) | xargs -0 -r $(GOFUMPT) -l); \
	 if [ -n "$$bad" ]; then echo "gofumpt would change:"; echo "$$bad"; exit 1; fi

# go vet, Staticcheck and errorlint in one pass, tests included.
analyze:
	$(GO) build -C internal/lab/lint -buildvcs=false -o $(CURDIR)/bin/lint .
	bin/lint ./...

# The manual also has American spelling, except in code, where released names keep theirs.
misspell: $(MISSPELL)
	@$(TEXT_FILES) | xargs -0 -r $(MISSPELL) -error
	@for page in $$(grep -L '^<!-- Generated' README.md CHANGELOG.md web/README.md docs/*.md docs/*/*.md); do \
		perl -0pe 's/```.*?```|`[^`]*`/"\n" x ($$& =~ tr,\n,,)/gse' $$page | $(MISSPELL) -locale US -error >/dev/null || { echo "in $$page"; exit 1; }; \
	done

unit:
	@scripts/gotest.sh run -short ./...

go-compile:
	@scripts/gotest.sh compile

# Every Go package once, with the race detector where there is concurrency.
go-test: build
	@$(WITH_BINARY) scripts/gotest.sh gate

e2e-exclusive e2e-shared: e2e-%: build
	@$(WITH_BINARY) node web/e2e/run.mjs --$*

race: suite-race

suite-%: build
	@$(WITH_BINARY) scripts/suite.sh $*

# The released platforms, and the portable fallback of the UDP socket code.
cross:
	for arch in amd64 arm64; do GOOS=linux GOARCH=$$arch $(GO) build -o /dev/null ./cmd/sotto; done
	for os in darwin windows; do for arch in amd64 arm64; do GOOS=$$os GOARCH=$$arch $(GO) build -o /dev/null ./cmd/sotto-client; done; done
	GOOS=darwin $(GO) vet ./internal/udp

# The committed generated files match their generators.
generated:
	@scripts/unchanged.sh . $(GO) generate ./...

# The web client passes its linter, type checks and unit tests, and the
# committed build matches its sources.
web:
	npm --prefix web test
	@scripts/unchanged.sh web/dist npm --prefix web run build

define tool
$(TOOLS)/$(1)-$(2):
	@mkdir -p $(TOOLS)/tmp
	GOBIN=$(TOOLS)/tmp GOFLAGS=-trimpath $(GO) install $(3)@$(2)
	@mv $(TOOLS)/tmp/$(1) $$@
endef
$(eval $(call tool,gofumpt,v0.12.0,mvdan.cc/gofumpt))
$(eval $(call tool,misspell,v0.3.4,github.com/client9/misspell/cmd/misspell))
