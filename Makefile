# Everything a person or CI does with this repository. Needs Node, npm and make; the Java parts
# also want Java 17, Maven and a C compiler, which test/java/install brings where it can.
# The tests of gRPC clients need Go 1.25, Python 3.11 and Rust.
# All programs run through npm, so that they get the Node of node_modules whatever the system has.

STAMP := node_modules/.current

.DEFAULT_GOAL := help
.PHONY: help install up down test test-packages test-java compare chaos test-kubernetes campaign check bench bench-smoke image

help: ## this text
	@sed -n 's/^\([a-z-]*\):.*## /  make \1 — /p' $(MAKEFILE_LIST)

install: $(STAMP) ## the packages of package-lock.json, when they are not there yet

$(STAMP): package-lock.json
	@echo 'make: installing packages (npm ci), about a minute'
	@npm ci
	@touch $@

up: $(STAMP) ## a local cluster from examples/quickstart.yaml
	@bin/gantry up -f examples/quickstart.yaml

down: $(STAMP) ## stops that cluster; its data stays
	@bin/gantry down --name quickstart

test: $(STAMP) ## unit, architecture, integration and simulation tests
	@npm test

test-packages: $(STAMP) ## the README from its first line, and the package where it is installed
	@npm run test:packages

test-java: $(STAMP) ## against the real Java RocketMQ, and clients in Java, Go, Python, Node and Rust
	@test/java/install
	@test/clients/install
	@test/grpc-clients/install
	@npm run test:java

compare: $(STAMP) ## a hundred thousand requests to the Java servers and to ours (half an hour; SEED=n)
	@test/java/install
	@GANTRY_COMPARE_SEED=$(or $(SEED),1) npm run compare

chaos: $(STAMP) ## a broker group with controllers under every fault (about two hours; STRIKES=n)
	@test/java/install
	@npm run build
	@GANTRY_STRIKES=$(or $(STRIKES),10) npm run chaos

test-kubernetes: $(STAMP) ## the operator on a real Kubernetes (built at first: 8 to 20 minutes)
	@test/kubernetes/install
	@npm run image
	@npm run test:kubernetes-api
	@npm run test:kubernetes-nodes

campaign: $(STAMP) ## the operator killed at every call, every field changed (one to two hours)
	@test/kubernetes/install
	@npm run campaign

check: $(STAMP) ## everything a change must pass
	@npm run check
	@npm run test:packages
	@test/java/install
	@test/clients/install
	@test/grpc-clients/install
	@npm run test:java
	@$(MAKE) --no-print-directory test-kubernetes
	@npm run bench -- --size smoke

bench: $(STAMP) ## the figures beside the Java broker (about 40 minutes; ARGS='--only send')
	@test/java/install
	@npm run build
	@npm run bench -- $(ARGS)

bench-smoke: $(STAMP) ## that the benchmark runs and its totals agree, in about two minutes
	@test/java/install
	@npm run bench -- --size smoke

image: $(STAMP) ## dist/image.tar, the image of all roles, without registry or container engine
	@npm run image
