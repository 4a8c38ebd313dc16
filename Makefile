.PHONY: start server supported-system bench deb demo live docs reference screenshots animation pictures test test-all test-long simulate chaos lifecycle soak coverage refresh advisories commands venv dev clean help

help:  ## say what can be made
	@grep -E '^[a-z-]+:.*##' $(MAKEFILE_LIST) | sed 's/:.*## /\t/' | expand -t 18

.venv/ready: pyproject.toml requirements.lock scripts/make-venv
	@PYTHON="$(PYTHON)" scripts/make-venv

start: .venv/ready  ## run Quorate on this machine, and open your desk in the browser
	@.venv/bin/quorate start $(if $(FOLDER),"$(FOLDER)")

PASSED = QUORATE_ACME_DIRECTORY,QUORATE_ACME_ROOT
SUDO = $(if $(filter 0,$(shell id -u)),,sudo --preserve-env=$(PASSED))
# First of all, so that nothing is installed on a system that would then be refused.
supported-system:
	@sh deploy/ansible/roles/quorate/files/probe.sh n1 2>/dev/null | grep -q '"supported": true' || { \
		echo "error: a server needs Debian 12, Ubuntu 24.04 or newer, with systemd, on amd64 or arm64" >&2; exit 6; }

/usr/bin/python3:
	$(SUDO) sh -c 'apt-get -qq update && apt-get -qq -o DPkg::Lock::Timeout=300 install python3-venv'

server: supported-system /usr/bin/python3 .venv/ready  ## make this rented server your voting site: DOMAIN=vote.example.org
	@$(SUDO) .venv/bin/quorate server install $(if $(DOMAIN),--domain "$(DOMAIN)") $(OPTIONS)

demo: .venv/ready  ## an election on three nodes that loses its leader, in under a minute
	@.venv/bin/quorate demo

live: .venv/ready  ## the same, live: kill and pause nodes by key, while voters vote
	@.venv/bin/quorate demo --live

deb: .venv/ready  ## build the servers' package in dist/; for another system: PYTHON_VERSION=3.12 ARCH=arm64
	@scripts/make-deb

test: .venv/ready  ## static checks, unit tests, the course contract, and an election that loses its leader
	@rm -f .tox/skipped
	@.venv/bin/tox run-parallel --parallel-live; status=$$?; cat .tox/skipped 2>/dev/null; exit $$status

# Chaos runs, containers and playbooks each have the machine to themselves, also under `make -j`.
.NOTPARALLEL:
LONG = .venv/bin/tox run -e long --
POOL = $(LONG) --numprocesses=4
CHAOS_RUNS = tests/chaos/test_chaos.py tests/chaos/test_command.py
PLAYBOOKS = tests/cluster/test_operating.py
MOVING = tests/cluster/test_moving.py
ONE_SERVER = tests/cluster/test_one_server.py tests/cluster/test_behind_nat.py tests/cluster/test_name_lookup.py
THREE_SERVERS = tests/cluster/test_three_servers.py tests/cluster/test_adopting.py tests/cluster/test_upgrading_servers.py
APART = $(addprefix --ignore=,$(CHAOS_RUNS) $(PLAYBOOKS) $(MOVING) $(ONE_SERVER) $(THREE_SERVERS) tests/compose)
GATE = -m "long and not extended"
SUITE = -m "long and not mutation"

test-system: .venv/ready  ## of the gate: real nodes, a browser, the simulator, the lifecycle, released data
	@$(POOL) $(GATE) $(APART)

test-faults: .venv/ready  ## of the gate: chaos runs
	@$(LONG) $(GATE) $(CHAOS_RUNS)

test-deployment: .venv/ready  ## of the gate: the README's Compose job, on a real Docker engine
	@$(LONG) $(GATE) tests/compose

# Together with `make test`, these run every test once.
SUITES = unit simulation lifecycle stories release cluster web browser chaos porcupine mutations compose playbooks moving server servers pythons
.PHONY: test-system test-faults test-deployment $(SUITES:%=test-%)

test-all: test test-long  ## every test

test-long: $(SUITES:%=test-%)

test-unit: .venv/ready  ## the long unit and property tests
	@$(POOL) $(SUITE) tests/unit tests/property

test-simulation: .venv/ready  ## the simulator's seeds
	@$(POOL) $(SUITE) tests/simulation

test-lifecycle: .venv/ready  ## the lifecycle's seeds
	@$(POOL) $(SUITE) tests/lifecycle/test_seeds.py

test-stories: .venv/ready  ## the lifecycle's written stories
	@$(POOL) $(SUITE) --ignore=tests/lifecycle/test_seeds.py tests/lifecycle

test-release: .venv/ready  ## released programs and their data
	@$(POOL) $(SUITE) tests/release

test-browser: .venv/ready  ## the pages in Chromium, WebKit and Firefox
	@$(POOL) $(SUITE) tests/browser

test-cluster: .venv/ready  ## real nodes, commands and desks
	@$(POOL) $(SUITE) $(APART) tests/cluster tests/conformance

test-web: .venv/ready  ## the voting site without a browser, and abusive clients
	@$(POOL) $(SUITE) tests/web tests/hostile

test-chaos: .venv/ready  ## chaos runs, and their faults one by one
	@$(LONG) $(SUITE) tests/chaos

test-porcupine: .venv/ready  ## an outside checker judges chaos runs; needs Rust
	@$(LONG) $(SUITE) tests/porcupine

test-mutations: .venv/ready  ## every planted fault must be found
	@$(POOL) -m mutation $(APART); status=$$?; $(LONG) -m mutation $(CHAOS_RUNS) && exit $$status

test-compose: .venv/ready  ## the image and docker-compose.yml, on a real Docker engine
	@$(LONG) --numprocesses=2 $(SUITE) tests/compose

test-playbooks: .venv/ready  ## the operators' guides and playbooks, on machines made of namespaces
	@$(LONG) $(SUITE) $(PLAYBOOKS)

test-moving: .venv/ready  ## a move to such machines
	@$(LONG) $(SUITE) $(MOVING)

test-server: .venv/ready  ## `quorate server` on one such machine
	@$(LONG) $(SUITE) $(ONE_SERVER)

test-servers: .venv/ready  ## growth to three, replacement, upgrades, and taking over a released server
	@$(LONG) $(SUITE) $(THREE_SERVERS)

test-pythons: .venv/ready  ## what must hold on every Python, on 3.12 to 3.14 where they are installed
	@scripts/with-every-python .venv/bin/tox run-parallel --parallel 2 --parallel-live -e py3.14,py3.13,py3.12 \
		--skip-missing-interpreters $(if $(QUORATE_NO_SKIPS),false,true)

SIMULATE = $(if $(SEED),--seed $(SEED),--seeds $(or $(SEEDS),1000) $(if $(FIRST),--first $(FIRST)))
SIMULATE += $(if $(NODES),--nodes $(NODES)) $(if $(MUTATION),--mutation $(MUTATION)) $(if $(TRACE),--trace)
SIMULATE += $(if $(LIVENESS),--liveness)

simulate: .venv/ready  ## crashes, cuts and clocks under virtual time: SEEDS=10000, LIVENESS=1, or SEED=7 NODES=5 TRACE=1
	@PYTHONPATH=tests .venv/bin/python -m simulation.run $(SIMULATE)

CHAOS = --seconds $(or $(SECONDS),60) $(if $(SEED),--seed $(SEED)) $(if $(NODES),--nodes $(NODES))
CHAOS += $(if $(KINDS),--kinds $(KINDS)) $(if $(BREAK),--break $(BREAK)) $(if $(OUT),--out $(OUT))
CHAOS += $(if $(LASTING),--lasting $(LASTING)) $(if $(LIGHT),--light) $(if $(IMPATIENT),--impatient)

chaos: .venv/ready  ## real nodes under real faults, judged: SECONDS=600, or SEED=7 NODES=5 KINDS=kill-all,latency, or LASTING=dead-name
	@PYTHONPATH=tests .venv/bin/python -m chaos.run $(CHAOS)

LIFECYCLE = $(if $(SEED),--seed $(SEED),--seeds $(or $(SEEDS),200) --first $(or $(FIRST),1))
LIFECYCLE += $(if $(MISHAP),--mishap $(MISHAP)) $(if $(NODES),--nodes $(NODES))
LIFECYCLE += $(if $(MUTATION),--mutation $(MUTATION)) $(if $(TRACE),--trace) $(if $(STEPS),--steps "$(STEPS)")

lifecycle: .venv/ready  ## years in the life of an organisation, judged: SEEDS=200 FIRST=1, or SEED=7 TRACE=1
	@.venv/bin/python -m pip install -q --group test
	@PYTHONPATH=tests .venv/bin/python -m lifecycle.run $(LIFECYCLE)

soak: .venv/ready  ## the simulator, chaos, the lifecycle and the property tests on fresh seeds: MINUTES=10
	@.venv/bin/python -m pip install -q --group test --group oracles
	@PYTHONPATH=tests .venv/bin/python -m soak --minutes $(or $(MINUTES),10)

# Measuring slows the nodes, so a test may fail on a timeout. The report is made all the same.
coverage: .venv/ready  ## the lines, branches and refusals that the quick tests miss: TESTS=tests/unit/record ONLY=record
	@.venv/bin/python -m pip install -q --group coverage
	@.venv/bin/coverage erase
	@-.venv/bin/coverage run -m pytest -q --numprocesses=3 -m "not long and not compose" $(TESTS)
	@.venv/bin/coverage combine --quiet
	@.venv/bin/coverage html
	@.venv/bin/python scripts/untested_refusals.py $(ONLY)

pictures: .venv/ready  ## every page in every state, as pictures/.../PAGE.png: look at them
	@.venv/bin/python -m pip install -q --group test
	@QUORATE_PICTURES=pictures .venv/bin/python -m pytest -q tests/browser/test_accessibility.py \
		tests/browser/test_sealed_page.py::test_no_step_keeps_anybody_out

bench: .venv/ready  ## what a voter and a ballot cost beside etcd, in bench/: ROUNDS=5 PARTS="voters casting"
	@.venv/bin/python -m pip install -q --group bench
	@PYTHONPATH=tests:benchmarks .venv/bin/python -P -m beside_etcd $(PARTS) --rounds $(or $(ROUNDS),5)

reference: .venv/ready  ## regenerate the reference pages for commands, settings and APIs from the code
	@.venv/bin/python scripts/generate_reference.py

screenshots: .venv/ready  ## remake the manual's screenshots in docs/images/, or only those of SCENES="..."; needs Chromium
	@.venv/bin/python -m pip install -q --group screenshots
	@PYTHONPATH=scripts:tests .venv/bin/python -m screenshots $(SCENES)

animation: .venv/ready  ## record `quorate demo --live` for the README, in docs/images/
	@.venv/bin/python scripts/record_demo.py

docs: reference  ## build the manual as a site with search, in site/; view it with `.venv/bin/zensical serve`
	@.venv/bin/python -m pip install -q --group docs
	@.venv/bin/zensical build --clean --strict

refresh:  ## before a release: lock the newest libraries, and renew the image's base; needs Docker
	@scripts/lock
	@sed -i "s/^ARG REFRESHED=.*/ARG REFRESHED=$$(date -u +%F)/" Dockerfile
	@sed -n 's/^ARG DEFAULT_[A-Z]*_IMAGE=//p' Dockerfile | xargs -n 1 docker pull

advisories: .venv/ready  ## check the locks against published security advisories
	@.venv/bin/python -m pip install -q --group advisories
	@.venv/bin/pip-audit --strict --disable-pip --require-hashes -r requirements.lock -r requirements-build.lock

.venv/tests-ready: .venv/ready
	@UV_SYSTEM_CERTS=1 .venv/bin/uv pip install -q --python .venv/bin/python --group test || \
		.venv/bin/python -m pip install -q --group test
	@touch $@

commands: .venv/ready  ## set up .venv with the quorate commands alone, as a server needs it

venv: .venv/tests-ready  ## set up .venv with the quorate commands and pytest

dev: .venv/ready  ## everything for working on Quorate, in .venv
	@.venv/bin/python -m pip install -q --group dev

clean:  ## take away all that was made here
	rm -rf bench site .cache .venv .tox .hypothesis .mypy_cache .pytest_cache .ruff_cache dist
