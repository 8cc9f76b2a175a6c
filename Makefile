# Everything a person or CI does with this repository. Needs Node, npm and make. The tests against
# other software install it, with Java, Go, Python and Rust where these are missing.
# All programs run through npm, so that they get the Node of node_modules whatever the system has.

STAMP := node_modules/.current
PAGE := dist/dashboard/index.html

.DEFAULT_GOAL := help
.PHONY: help install install-s3 install-network install-clients install-kubernetes install-gitops install-release up down test coverage test-release search test-packages test-java test-browser compare fuzz lives cluster-lives fleet chaos soak power-cuts test-kubernetes campaign check bench bench-smoke image release

help: ## this text
	@sed -n 's/^\([a-z-]*\):.*## /  make \1 — /p' $(MAKEFILE_LIST)

install: $(STAMP) ## the packages of package-lock.json, when they are not there yet

$(STAMP): package-lock.json
	@echo 'make: installing packages (npm ci), about a minute'
	@npm ci
	@touch $@

$(PAGE): $(STAMP) $(shell find dashboard/web -type f)
	@npm run -s build

up: $(STAMP) $(PAGE) ## a local cluster from examples/quickstart.yaml
	@bin/gantry up -f examples/quickstart.yaml

down: $(STAMP) ## stops that cluster; its data stays
	@bin/gantry down --name quickstart

test: $(STAMP) ## the quick level: the tests for each edit (at most 2 minutes)
	@npm test -- $(ARGS)

check: ## the gate: everything a change must pass (needs root; at most 35 minutes)
	@bash .ci/run

test-release: $(STAMP) ## the release level; continues with what has not passed on this commit (needs root; at most 4 hours; ARGS=--table)
	@npm run -s test:release -- $(ARGS)

search: $(STAMP) ## looks for faults with new seeds (needs root; two hours; ARGS='--minutes 30 lives fuzz')
	@npm run -s search -- $(ARGS)

coverage: $(STAMP) install-s3 ## which share of each component the gate's unit and integration tests run
	@GANTRY_LEVEL=gate npm test -- --coverage
	@npm run --silent coverage

install-release: $(STAMP) install-s3 install-network install-clients install-gitops image
	@npx node test/processes/earlier-release.ts
	@tools/promtool source >/dev/null
	@tools/prometheus >/dev/null
	@test/browser/install
	@test/logins/install >/dev/null
	@test/kubernetes/cert-manager/install >/dev/null

install-s3:
	@test/s3/install >/dev/null

install-network:
	@bash -c '. test/toolchains.sh && need_packages iproute2 iptables'

install-clients:
	@GANTRY_LEVEL=release test/java/install
	@test/clients/install
	@test/grpc-clients/install
	@test/grpc-clients/install rust
	@test/opentelemetry/install

install-kubernetes:
	@test/kubernetes/install
	@tools/promtool >/dev/null

install-gitops: install-kubernetes
	@test/gitops/program >/dev/null

test-packages: $(STAMP) ## the README from its first line, and the package where it is installed
	@GANTRY_LEVEL=release npm run test:packages

test-java: $(STAMP) install-clients ## against the real Java RocketMQ, and clients in Java, Go, Python, Node and Rust
	@GANTRY_LEVEL=release npm run test:java

test-browser: $(STAMP) ## the dashboard in Chromium, on real clusters with real clients
	@test/java/install
	@test/browser/install
	@GANTRY_LEVEL=release npm run test:browser

compare: $(STAMP) ## a hundred thousand requests to the Java servers and to ours (SEED=n, PEER=5.3.3, ANSWERS=n)
	@test/java/install
	@GANTRY_COMPARE_SEED=$(or $(SEED),1) GANTRY_COMPARE_PEER=$(or $(PEER),5.5.1) GANTRY_COMPARE_ANSWERS=$(ANSWERS) npm run compare

fuzz: $(STAMP) ## every parser, guided by coverage (about three hours; ARGS='--seconds 60 json')
	@npm run -s fuzz -- $(ARGS)

lives: $(STAMP) ## simulated broker groups with all features and faults (ARGS='--mode dledger --seeds 1-5000')
	@npm run -s lives -- $(ARGS)

cluster-lives: $(STAMP) ## simulated whole clusters with real clients, faults and changes (ARGS='--seeds 1-500')
	@npm run -s cluster-lives -- $(ARGS)

fleet: $(STAMP) ## a simulated cluster of 100 broker groups under faults (ARGS='--groups 1000')
	@npm run -s fleet -- $(ARGS)

chaos: $(STAMP) ## replicated broker groups under every fault (about two hours; STRIKES=n)
	@test/java/install
	@npm run build
	@GANTRY_STRIKES=$(or $(STRIKES),10) npm run chaos

soak: $(STAMP) install-network ## a secured cluster with all kinds of messages and random faults (needs root; two hours; ARGS='--minutes 3')
	@npm run -s soak -- $(ARGS)

power-cuts: $(STAMP) ## a broker on ext4 loses power 100 times in each flush mode (needs root; ARGS='--cuts 10 Sync')
	@npm run -s power-cuts -- $(ARGS)

test-kubernetes: $(STAMP) install-release ## the operator on a real Kubernetes (needs root)
	@GANTRY_LEVEL=release npm run test:kubernetes-api
	@GANTRY_LEVEL=release npm run test:gitops
	@GANTRY_LEVEL=release npm run test:kubernetes-nodes

campaign: $(STAMP) ## the operator killed at every call, every field changed (one to two hours)
	@test/kubernetes/install
	@npm run campaign

bench: $(STAMP) ## the figures beside RocketMQ, Kafka and NATS (40 to 50 minutes; ARGS='--only send')
	@npm run build
	@npm run bench -- $(ARGS)

bench-smoke: $(STAMP) ## that the benchmark runs and its totals agree, in about a minute
	@test -f dist/client.js || npm run build
	@PEER_QUICK_START=yes npm run bench -- --size smoke

tools/website/site/$(STAMP): tools/website/site/package-lock.json
	@npm ci --prefix tools/website/site --ignore-scripts --no-audit --no-fund
	@touch $@

.PHONY: docs
docs: $(STAMP) tools/website/site/$(STAMP) ## tools/website/site/dist, the documentation site, with its links checked (ARGS=--serve)
	@npm run -s docs -- $(ARGS)

image: $(STAMP) ## dist/image.tar, the image of all roles, without registry or container engine
	@npm run image

release: $(STAMP) ## dist/release: packages, image for amd64 and arm64, charts, OLM bundle, bills of materials, checksums
	@npm run -s release
