# Orchestrator. `make` or `make help` lists what can be done.
.DEFAULT_GOAL := help
SHELL := /bin/bash
CONFIGURATION ?= Release
PROGRAMS := out/bin/orcd out/bin/orc out/bin/orc-runtime

.PHONY: help setup build publish package install tool test test-slow test-all test-lab test-v2 sim chaos requests lint unit docs demo bench bench-store bench-deploy bench-runtime bench-memory bench-scale bench-cluster bench-network bench-image bench-build bench-share bench-recovery clean

help: ## Show this list
	@awk -F':.*## ' '/^[a-z0-9-]+:.*## / { printf "  make %-14s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

setup: ## Install what building, testing, the demo and the benchmarks need (Debian packages; as root)
	@scripts/setup.sh build lint test peers demo bench

build: ## Compile everything, warnings are errors
	@scripts/setup.sh build
	@dotnet build Orchestrator.sln -c $(CONFIGURATION) -v quiet -nologo

publish: ## Make the three programs: out/bin/{orcd,orc,orc-runtime}
	@scripts/setup.sh build
	@scripts/publish.sh

package: ## Debian and RPM packages and an archive, in out/packages: VERSION=1.2.3 names another version
	@scripts/publish.sh
	@scripts/releasing/package.sh

.PHONY: release
release: ## All that is published, as a tree for a web server in out/release: SIGNING_KEY=FILE OPENPGP_KEY=FILE
	@scripts/releasing/make-release.sh

install: ## Install the programs and their units on this machine: PREFIX=/usr/local DESTDIR=
	@scripts/publish.sh
	@PREFIX="$(PREFIX)" DESTDIR="$(DESTDIR)" PROGRAMS=out/bin deploy/install.sh

tool: ## orc as a .NET tool, in out/packages: dotnet tool install -g Orchestrator.Cli --add-source out/packages
	@dotnet pack src/Orchestrator.Cli -c $(CONFIGURATION) -p:AsTool=true -o out/packages -v quiet -nologo

test: ## The gate, as root: lint, unit tests, fixed seeds, and a real case of each main job
	@scripts/test.sh

.PHONY: test-rest test-changed
test-rest: ## All that CI runs after the gate: servers, containers, kills and the other cases on a cluster
	@scripts/test.sh rest

test-changed: ## Lint, and the tests that your changes touch: those since the last commit, or SINCE=COMMIT
	@scripts/test.sh changed

test-slow: ## Slow parts: PART="cluster manual store ...", or those for the changes SINCE=COMMIT
	@scripts/test.sh slow $(PART)

test-all: ## The gate, the rest and all slow parts
	@scripts/test.sh all

test-lab: ## Integration tests against a lab that stays up: ARGS="-class *.JobTests"
	@set -f; scripts/testing/test-lab.sh $(ARGS)

test-v2: publish ## The runtime, a cluster and the units of systemd on cgroup version 2 alone: Debian in an emulated machine
	@scripts/testing/test-v2.sh

sim: ## The control plane on virtual time, by chance: SEEDS=1000 of all stories, of one from FIRST=N, or SEED=7 with its trace
	@scripts/setup.sh build
	@dotnet build tests/Orchestrator.Simulation -c $(CONFIGURATION) -v quiet -nologo
	@. scripts/sdk.sh; tests/Orchestrator.Simulation/bin/$(CONFIGURATION)/net10.0/Orchestrator.Simulation sim \
	  $(if $(SEED),--seed $(SEED),--seeds $(or $(SEEDS),1000) $(if $(FIRST),--first $(FIRST),$(if $(MIX),--mix $(MIX))))

.PHONY: search-data
search-data: ## Faults and commands by chance on a real cluster, which must lose no data: MINUTES=10 FIRST=N, or SEED=7
	@ORC_DATA_MINUTES=$(MINUTES) ORC_DATA_FIRST=$(FIRST) ORC_DATA_STEP=$(STEP) ORC_DATA_SEED=$(SEED) \
	  scripts/testing/search-data.sh

chaos: ## Ten minutes of random kills and cuts on six hosts under load, then everything must be as asked: SECONDS=600
	@scripts/testing/chaos.sh $(or $(SECONDS),600)

requests: ## Two minutes of requests by the hundred thousand while everything is updated, moved and killed: none may fail
	@scripts/testing/requests.sh

.PHONY: coverage
coverage: ## The files, lines and branches that CI's unit tests and simulator never enter, as root
	@scripts/testing/coverage.sh

lint: ## Formatting, names, the shared ways, function length and shell scripts: new violations fail, in seconds
	@scripts/setup.sh lint
	@scripts/lint.sh

unit: ## Unit tests, also without root: SUBJECT=Model or ARGS="-class *SchedulerTests" builds and runs only some
	@set -f; scripts/testing/unit.sh $(ARGS)

docs: ## Write the reference pages of commands and metrics anew
	@ORC_GOLDEN=rewrite SUBJECT=Cli scripts/testing/unit.sh -namespace Orchestrator.Tests.Docs >/dev/null || \
	  SUBJECT=Cli scripts/testing/unit.sh -namespace Orchestrator.Tests.Docs

.PHONY: site
site: ## The manual as a site with search, in out/site; a broken link fails it
	@scripts/setup.sh site
	@scripts/releasing/site.sh

demo: ## A real stack on six hosts (namespaces here) that loses a machine and heals; KEEP=1 leaves it running
	@scripts/demo.sh

bench: bench-store bench-deploy bench-runtime bench-memory bench-scale bench-cluster bench-network bench-image bench-build bench-share bench-recovery ## All benchmarks, beside the peers

bench-store: ## Committed changes per second, beside etcd
	@scripts/setup.sh bench
	@bench/store.sh

bench-deploy: ## 60 replicas from apply to running, beside Docker Swarm
	@scripts/setup.sh bench
	@bench/deploy.sh

bench-runtime: ## A container from start to exit, beside crun and runc; the levels of isolation
	@scripts/setup.sh bench
	@bench/runtime.sh
	@bench/isolation.sh

bench-memory: ## The memory of the keeper and the daemons with 100 containers, beside conmon, dockerd and containerd
	@scripts/setup.sh bench
	@bench/memory.sh
	@bench/daemons.sh
	@bench/small.sh

.PHONY: bench-history
bench: bench-history
bench-history: ## The dashboard's first page, the size of the history, a search in logs, and the cost of collecting
	@scripts/setup.sh test
	@bench/history.sh

.PHONY: bench-git
bench: bench-git
bench-git: ## A pushed line until it is live, through a real Gitea; and the cost of 100 idle sources
	@scripts/setup.sh test
	@bench/git.sh

.PHONY: bench-preview
bench: bench-preview
bench-preview: ## Waking a service, the memory of 100 sleeping previews, and a preview of a database of 5 GB
	@bench/preview.sh

.PHONY: bench-backup
bench: bench-backup
bench-backup: ## Whole and incremental backups of a volume after a change of 1 %; SIZE_MB=5000
	@bench/backup.sh

.PHONY: bench-volume
bench: bench-volume
bench-volume: ## PostgreSQL on a volume with a standby: its speed beside a plain volume, the lag, a failover and a drain
	@bench/volume.sh
	@bench/pool.sh

.PHONY: bench-peers
bench: bench-peers
bench-peers: ## Deploys, updates, failures and idle costs, beside Kubernetes, Nomad and Swarm: SYSTEMS="ours nomad"
	@bench/peers.sh $(SYSTEMS)

.PHONY: bench-daily
bench: bench-daily
bench-daily: ## Logs, copies, an edit and a snapshot, beside kubectl, docker, ssh and rsync; SIZE=10 has larger inputs
	@PARTS=daily bench/peers.sh $(or $(SYSTEMS),ours kubernetes swarm tools)

.PHONY: bench-docker
bench: bench-docker
bench-docker: ## docker run, docker ps and docker compose up through the Docker API, beside dockerd
	@scripts/setup.sh bench
	@bench/docker.sh

bench-scale: ## Placements, one change, memory and a million containers on 5,000 nodes, of the model alone
	@bench/scale.sh

bench-cluster: ## 20,000 replicas on three real servers that flush every change, with 1,000 simulated agents
	@bench/cluster.sh

bench-network: ## Traffic through virtual IPs, published ports and HTTP routes, beside HAProxy, nginx, Caddy and Docker; and what a change of backends costs
	@scripts/setup.sh bench
	@bench/network.sh
	@bench/traffic.sh
	@bench/http.sh

bench-share: ## A new image on six nodes, through a registry with 100 Mbit/s
	@scripts/setup.sh bench
	@bench/share.sh

bench-image: ## An image pulled from a local registry and unpacked, beside Docker and podman
	@scripts/setup.sh bench
	@bench/image.sh

bench-build: ## Images built from Dockerfiles, beside Docker and podman
	@scripts/setup.sh bench
	@bench/build.sh
	@bench/build-cluster.sh
	@bench/build-neighbour.sh

bench-recovery: ## How soon a cluster recovers from killed containers, nodes and leaders, beside its goals
	@bench/recovery.sh

clean: ## Remove everything that was built here (not the image cache)
	@rm -rf out
	@find src tests integration bench -type d \( -name bin -o -name obj \) -prune -exec rm -rf {} + 2>/dev/null || true
