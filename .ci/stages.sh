# The stages of .ci/run, the most important first. tests/README.md describes them.

REQUIRED=(demo lint types wheel test docs protocols etcd released slow newest lowest playground mac workflows)
read -ra shards < <(sed -n 's/^SHARDS := //p' Makefile)
OPTIONAL=(wine "${shards[@]/#/full-}")

# These parts of the second tier have stages of their own.
DOCS_TESTS=(tests/reports/test_{protocol_pages,tutorial,documented_commands}.py)
PROTOCOL_TESTS=(tests/models/test_{raft_full_proof,planted_edits}.py)
ETCD_TESTS=(tests/etcd)
RELEASED_TESTS=(tests/released)

FIRST_TIER="not slow and not full"

# .ci/run calls each prepare_STAGE early, while a core is idle. A stage waits for its own, and repeats a failed one.
# Only one process can use apt at a time, so every installation that may need apt holds its lock.
prepare_playground() {
    locked apt need npm
    locked apt need_chromium
}

prepare_test() {
    locked apt need_test_programs
    export QUORATE_QUINT=$scratch/quint
}

prepare_etcd() { locked apt need_etcd; }

prepare_newest() {
    need_newest_python
    locked newest make "$scratch/newest/.installed-dev" PYTHON="$newest" VENV="$scratch/newest"
}

prepare_lowest() { locked lowest make .venv-lowest/.installed-dev VENV=.venv-lowest LOCK=lowest.txt; }

stage_demo() {
    # The installation is a separate step, so that the saved output has only the report.
    make .venv/.installed
    make --silent demo | tee "$scratch/demo.part"
    mv "$scratch/demo.part" "$scratch/demo.txt"
}

stage_lint() { make style; }

stage_types() {
    make .venv/.installed-dev
    locked apt need npm
    need_from_npm pyright pyright@1.1.414
    # Most editors use pyright, so the shipped models must have no errors in it either.
    "$scratch/pyright/node_modules/.bin/pyright" --pythonpath .venv/bin/python \
        models invariants reports/quorate_reports/cli/starters &
    make types
    wait $!
}

stage_wheel() {
    need_newest_python
    # The wheel is built from the source distribution, which verifies that both are complete.
    make wheel >"$scratch/build.log" 2>&1 || { cat "$scratch/build.log"; return 1; }
    "$newest" -m venv "$scratch/wheel"
    "$scratch/wheel/bin/pip" --disable-pip-version-check --quiet install --constraint constraints.txt dist/*.whl
    mkdir "$scratch/elsewhere"
    cd "$scratch/elsewhere"
    # Small suites with searches, broken variants, and proofs of safety and liveness for any size.
    XDG_CACHE_HOME="$scratch/cache" "$scratch/wheel/bin/quorate" test lock-server gossip
    # Include the `full` tests, which run every engine on the shipped models.
    QUORATE_WHEEL=$(echo "$root"/dist/*.whl) "$scratch/wheel/bin/python" -m pytest -m "full or not full" \
        --config-file "$root/pyproject.toml" --rootdir "$root" -p no:cacheprovider "$root/tests/packaging"
}

stage_test() {
    prepare_test
    make test
}

stage_docs() {
    make site
    # If the demo has passed, compare the README with its output instead of running it again.
    [[ ! -f $scratch/demo.txt ]] || export QUORATE_DEMO_OUTPUT=$scratch/demo.txt
    make test-slow TESTS="${DOCS_TESTS[*]}"
}

stage_protocols() { make test-slow TESTS="${PROTOCOL_TESTS[*]}"; }

stage_etcd() {
    prepare_etcd
    make test-slow TESTS="${ETCD_TESTS[*]}"
}

stage_released() { make test-slow TESTS="${RELEASED_TESTS[*]}"; }

stage_slow() {
    prepare_test
    local elsewhere=("${DOCS_TESTS[@]}" "${PROTOCOL_TESTS[@]}" "${ETCD_TESTS[@]}" "${RELEASED_TESTS[@]}")
    make test-slow TESTS="${elsewhere[*]/#/--ignore=}"
}

# The tests that depend on the Python version.
stage_newest() {
    prepare_newest
    make test-both PYTHON="$newest" VENV="$scratch/newest" MARKERS="$FIRST_TIER" \
        TESTS="$(echo tests/checker/{compiler,host,language,execution,extensions/{conformance,database,logs}})"
}

stage_lowest() {
    prepare_lowest
    make test-lowest MARKERS="$FIRST_TIER"
}

stage_playground() {
    prepare_playground
    make test-browser
}

stage_mac() {
    make .venv/.installed-dev
    .venv/bin/python tests/platforms/smoke.py --mac
}

stage_workflows() {
    need_actionlint
    actionlint
}

stage_wine() { .ci/wine; }

stage_full() {
    prepare_test
    [[ $1 != others ]] || prepare_etcd
    make test-full SHARD="$1"
}
