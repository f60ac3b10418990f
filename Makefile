# Every target works on a fresh checkout with Python 3.15 or newer and make. Dependencies are installed into .venv once.

PYTHON ?= python3
VENV   ?= .venv

BIN     := $(VENV)/bin
RUNTIME := $(VENV)/.installed
DEV     := $(VENV)/.installed-dev

# Pinned versions for these targets, including build tools. They do not constrain other installations of Quorate.
LOCK    := constraints.txt
COMPILED = $(BIN)/uv pip compile --quiet --universal --python-version 3.15 --all-extras --custom-compile-command 'make lock'
PINNED  := PIP_CONSTRAINT=$(LOCK) PIP_BUILD_CONSTRAINT=$(LOCK)
PIP     := $(PINNED) $(BIN)/python -m pip --disable-pip-version-check --quiet

# Show pip's output only if it fails.
LOG    := $(VENV)/install.log
LOGGED  = >$(LOG) 2>&1 || { cat $(LOG) >&2; exit 1; }

# The tests start hundreds of subprocesses, and without bytecode caching each would recompile every source file.
unexport PYTHONDONTWRITEBYTECODE

# pytest removes the cached proofs when it starts, so runs that overlap need separate folders.
PYTEST_CACHE ?= .pytest_cache

# One worker per available CPU, as tests/conftest.py counts them. An idle worker steals tests from the others.
PYTEST := $(BIN)/python -m pytest -n auto --dist worksteal -o cache_dir=$(PYTEST_CACHE)

# Pyodide, from npm, and the latest PyPI packages that are built for it. It has its own Python, 3.14.
PYODIDE := build/pyodide-314.0.8
FOR_IT  := build/packages-for-pyodide

.PHONY: help demo test test-slow test-both test-full test-random test-newest test-browser release-check durations coverage lock lint style types docs site playground gallery baselines benchmark wheel clean
.NOTPARALLEL:

help:
	@echo "make demo        verify Raft, Paxos and gossip, and draw the counterexamples of their broken variants"
	@echo "make test        the first tier of tests, in about three minutes"
	@echo "make test-slow   the second tier: long differential, database, browser and release tests"
	@echo "                 the commit selects a sixth of the sampled cases; QUORATE_TEST_OFFSET=0 to 5, or all, overrides it"
	@echo "make test-both   both tiers"
	@echo "make test-full   the full tier, which takes hours; SHARD=NAME runs one of: $(SHARDS)"
	@echo "make test-random the random and differential tests, with many more examples and no time limit"
	@echo "make test-newest both tiers, with the newest release of every dependency"
	@echo "make test-browser test the WebAssembly engine and the playground"
	@echo "make release-check CI, the pinned verdicts, the corpus, the papers' planted bugs and the stored files; two hours"
	@echo "make durations   record the CPU times of the earlier runs, and list the longest tests"
	@echo "make coverage    both tiers, with a line coverage report, also as HTML in build/coverage"
	@echo "make lock        update the pinned versions in $(LOCK)"
	@echo "make lint        ruff's linter and formatter, and mypy"
	@echo "make docs        generate the reference of errors and the table of protocols"
	@echo "make site        build the documentation into build/site"
	@echo "make playground  build the browser playground into build/playground"
	@echo "make gallery     draw the counterexamples of all broken variants into docs/gallery"
	@echo "make baselines   regenerate the baselines that copies of the large suites start with"
	@echo "make benchmark   measure the speed of the checker"
	@echo "make wheel       build the source distribution and the wheel into dist/"
	@echo "make clean       remove the virtual environments, build output and caches"

demo: $(RUNTIME)
	$(BIN)/quorate test raft-paper paxos-paper gossip-paper --fresh

# The first tier compiles thousands of tiny models, which LLVM's optimizer would only delay.
FIRST_TIER := QUORATE_NO_OPTIMIZE=1 $(PYTEST) -m "not slow and not full"
# Deterministic simulation scans every object in its process, so its tests are three times as fast in their own.
SIMULATION := tests/checker/extensions/conformance

test: $(DEV)
ifdef TESTS
	@$(FIRST_TIER) $(TESTS)
else
	@$(FIRST_TIER) $(SIMULATION)
	@$(FIRST_TIER) --ignore=$(SIMULATION)
endif

durations: $(DEV)
	@$(BIN)/python tests/support/durations.py

test-slow: $(DEV)
	@$(PYTEST) -m "slow and not full" $(TESTS)

test-both: $(DEV)
	@$(PYTEST) -m "not full" $(TESTS)

# The shards of the full tier. Each should take at most 30 minutes on two cores, and `others` has all remaining tests.
SHARDS := checker aliasing searches conformance models proofs solvers suites copies edits raft-full raft-full-features raft-full-changes receipts planted released others
shard.checker     := tests/checker
shard.aliasing    := tests/conformance/test_aliasing.py
shard.searches    := $(addprefix tests/conformance/test_,search_modes.py reduced_searches.py shipped_models.py interpreted_parts.py)
shard.conformance := tests/conformance $(addprefix --ignore=,$(shard.aliasing) $(shard.searches))
shard.proofs      := $(addprefix tests/models/test_,proofs.py parameterized_proofs.py invariant_inference.py raft_proof.py)
shard.solvers     := $(addprefix tests/models/test_,bounded_model_checking.py second_solver.py liveness_proofs.py)
SUITE_TESTS       := $(addprefix tests/models/test_,every_suite.py suite_vacuity.py)
shard.copies      := tests/models/test_every_suite.py::test_copy_has_a_baseline_and_passes
shard.suites      := $(SUITE_TESTS) --deselect=$(shard.copies)
shard.edits       := tests/models/test_planted_edits.py
shard.raft-full   := tests/models/test_raft_full.py
shard.raft-full-features := tests/models/test_raft_full_proof.py
shard.raft-full-changes := $(addprefix tests/models/test_raft_full_,changes.py progress.py)
shard.receipts    := tests/models/test_receipts.py
RAFT_FULL_TESTS   := $(shard.raft-full) $(shard.raft-full-features) $(shard.raft-full-changes)
shard.models      := tests/models $(addprefix --ignore=,$(shard.proofs) $(shard.solvers) $(SUITE_TESTS) $(shard.edits) $(RAFT_FULL_TESTS) $(shard.receipts))
shard.planted     := tests/planted
shard.released    := tests/released
# `test-browser` runs the `full` tests of this file, which need the built playground.
PLAYGROUND_TESTS  := tests/reports/extensions/playground/test_playground.py
shard.others      := tests $(addprefix --ignore=tests/,checker conformance models planted released) --ignore=$(PLAYGROUND_TESTS)
# At the offset `none`, every sampled case is `full`.
FULL_TIER := QUORATE_TEST_OFFSET=none $(PYTEST) --timeout=1500

test-full: $(DEV)
ifdef TESTS
	$(if $(SHARD),$(error Give either TESTS or SHARD))
	@$(FULL_TIER) -m "full or not full" $(TESTS)
else ifdef SHARD
	@$(FULL_TIER) -m full $(or $(shard.$(SHARD)),$(error There is no shard $(SHARD). Choose from: $(SHARDS)))
else
	@failed=; for shard in $(SHARDS); do $(MAKE) test-full SHARD=$$shard || failed="$$failed $$shard"; done; \
		test -z "$$failed" || { echo "Failed shards:$$failed" >&2; exit 1; }
endif

release-check:
	@.ci/run --release

test-random: $(DEV)
	@QUORATE_TEST_RANDOM=1 QUORATE_TEST_OFFSET=none $(PYTEST) -m "hypothesis or full" --hypothesis-profile=random \
		$(or $(TESTS),$(addprefix tests/,checker conformance models reports robustness))

test-browser: $(DEV) playground
	@node tests/conformance/browser.mjs $(PYODIDE) \
		$(FOR_IT):$$($(BIN)/python -c 'import sysconfig; print(sysconfig.get_path("purelib"))') --quiet \
		$(addprefix tests/conformance/test_,operators.py orbits.py programs.py wide_elements.py) \
		"tests/conformance/test_interpreted_parts.py::test_interpreted_parts_give_the_native_result[half-paxos]" \
		tests/conformance/test_liveness.py::test_random_graphs_have_the_verdicts_of_the_naive_evaluator
	@$(PYTEST) -m full $(PLAYGROUND_TESTS)

test-newest:
	@rm -rf .venv-newest
	@$(MAKE) test-both VENV=.venv-newest LOCK=/dev/null

coverage: $(DEV)
	@$(PYTEST) --cov --cov-report=term --cov-report=html $(TESTS)

lock: $(DEV)
	@$(PIP) install uv
	@$(COMPILED) --upgrade --output-file $(LOCK) pyproject.toml

lint: style types

style: $(DEV)
	$(BIN)/ruff check .
	$(BIN)/ruff format --check .

types: $(DEV)
	$(BIN)/mypy

docs: $(RUNTIME)
	$(BIN)/python -m quorate.compiler.diagnostics.errors_page > docs/reference/errors.md
	$(BIN)/python docs/protocol_table.py
	$(BIN)/python docs/source_maps.py

site: $(DEV)
	$(BIN)/sphinx-build --quiet --fail-on-warning --keep-going --fresh-env --write-all docs build/site
	@rm -rf build/site/playground
	@if [ -d build/playground ]; then cp -r build/playground build/site; fi

playground: $(RUNTIME) $(PYODIDE) $(FOR_IT)
	@$(BIN)/python docs/playground/build.py $(PYODIDE) $(FOR_IT) build/playground
	@echo "To serve it:  $(BIN)/python -m http.server --bind 127.0.0.1 --directory build/playground"

gallery: $(DEV)
	$(BIN)/python docs/gallery/make.py

baselines: $(RUNTIME)
	@set -e; for lock in models/quorate_models/suites/*.lock; do \
		rm -rf build/baseline; \
		$(BIN)/quorate new build/baseline --like $$(basename $$lock .lock) >/dev/null; \
		rm build/baseline/quorate.lock; \
		$(BIN)/quorate test build/baseline --update; \
		cp build/baseline/quorate.lock $$lock; \
	done

benchmark: $(RUNTIME)
	@$(BIN)/python benchmarks/peers.py
	@$(BIN)/python benchmarks/users.py
	@$(BIN)/python benchmarks/covering.py
	@$(BIN)/python benchmarks/raft_full.py
	@$(BIN)/python benchmarks/cores.py
	@$(BIN)/python benchmarks/waiting.py
	@$(BIN)/python benchmarks/costs.py
	@$(BIN)/python benchmarks/proofs.py
	@$(BIN)/python benchmarks/liveness.py
	@$(BIN)/python benchmarks/reach.py

wheel: $(DEV)
	@rm -rf dist
	$(PINNED) $(BIN)/python -m build --outdir dist .

clean:
	rm -rf $(VENV) .venv-newest build dist quorate-out .pytest_cache .mypy_cache .ruff_cache .hypothesis
	find . -name __pycache__ -type d -prune -exec rm -rf {} +

# Keep a virtual environment that has pip, and recreate a missing or incomplete one.
define make-venv
	@$(BIN)/python -m pip --version >/dev/null 2>&1 || { \
		$(PYTHON) -c 'import sys; sys.exit(sys.version_info < (3, 15))' || { \
			echo "Quorate needs Python 3.15 or newer. Replace '$(PYTHON)', for example: make PYTHON=python3.15" >&2; exit 1; }; \
		$(PYTHON) -c 'import venv, ensurepip' 2>/dev/null || { \
			echo "'$(PYTHON)' lacks its venv module. Install it: sudo apt-get install python3-venv" >&2; exit 1; }; \
		echo "Creating $(VENV) ..."; \
		$(PYTHON) -m venv --clear $(VENV); }
endef

$(RUNTIME): pyproject.toml $(LOCK)
	$(make-venv)
	@echo "Installing Quorate into $(VENV), once (about a minute) ..."
	@$(PIP) install --editable . $(LOGGED)
	@touch $@

$(DEV): pyproject.toml $(LOCK)
	$(make-venv)
	@echo "Installing Quorate and its development tools into $(VENV) ..."
	@$(PIP) install --no-compile --editable '.[dev,chance,cluster,mcp]' $(LOGGED)
	@touch $(RUNTIME) $@

$(PYODIDE):
	@command -v npm >/dev/null || { echo "npm is required to download Pyodide: apt-get install npm" >&2; exit 1; }
	@mkdir -p build
	@cd build && npm pack --silent $(subst build/pyodide-,pyodide@,$@) >/dev/null && tar -xzf $(notdir $@).tgz
	@rm $@.tgz && mv build/package $@

$(FOR_IT): | $(RUNTIME)
	@$(BIN)/python -m pip --disable-pip-version-check --quiet install --target $@ --no-deps --only-binary :all: \
		--python-version 3.14 --platform any --platform pyemscripten_2026_0_wasm32 \
		z3-solver==5.3.3.0 hypothesis==6.187.2 sortedcontainers==2.4.0 $(LOGGED)
