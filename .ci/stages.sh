# The stages of .ci/run, in their order. tests/README.md describes them.

# Two of these stages run at a time, each on half of the cores. That is faster than one stage on all cores, where
# every pytest worker collects all tests, and is idle at the end until the slowest worker finishes.
# The first four run while the later stages' tools are installed. The rest are ordered roughly from longest to shortest,
# so that no core is idle for long at the end.
PAIRED=(
    protocols lint site types
    slow-checker slow-reports docs slow-conformance slow-models test playground
    released wheel etcd slow-others mac workflows
)
REQUIRED=(demo "${PAIRED[@]}")
# The parts of the full tier that a release must pass too, longest first.
RELEASE=(release-{stored,corpus,verdicts,papers,raft-full})
PAIRED+=("${RELEASE[@]}")
read -ra shards < <(sed -n 's/^SHARDS := //p' Makefile)
OPTIONAL=(wine "${shards[@]/#/full-}")

# These parts of the second tier have stages of their own.
DOCS_TESTS=(tests/reports/test_{protocol_pages,tutorial,documented_commands}.py)
PROTOCOL_TESTS=(tests/models/test_{raft_full_proof,planted_edits}.py)
ETCD_TESTS=(tests/etcd)
RELEASED_TESTS=(tests/released)

# Deterministic simulation scans every object of its process, so its tests are faster in their own.
SIMULATION_TESTS=tests/checker/extensions/conformance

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

stage_demo() {
    # The installation is a separate step, so that the saved output has only the report.
    make .venv/.installed
    # The README shows the report in 80 columns and without colors.
    env --unset FORCE_COLOR COLUMNS=80 make --silent demo | tee "$scratch/demo.part"
    mv "$scratch/demo.part" "$scratch/demo.txt"
}

# The site includes the playground if it exists, so the two must not be built at once.
stage_site() {
    need_venv
    locked site make site
}

stage_lint() {
    need_venv
    make style
}

stage_types() {
    need_venv
    locked apt need npm
    need_from_npm pyright pyright@1.1.414
    # Most editors use pyright, so the shipped models must have no errors in it either.
    "$scratch/pyright/node_modules/.bin/pyright" --pythonpath .venv/bin/python \
        models invariants reports/quorate_reports/cli/starters &
    make types
    wait $!
}

stage_wheel() {
    need_venv
    # The wheel is built from the source distribution, which verifies that both are complete.
    make wheel >"$scratch/build.log" 2>&1 || { cat "$scratch/build.log"; return 1; }
    "$PYTHON" -m venv "$scratch/wheel"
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
    need_venv
    prepare_test
    make test
}

stage_docs() {
    need_venv
    prepare_test
    # If the demo has passed, compare the README with its output instead of running it again.
    [[ ! -f $scratch/demo.txt ]] || export QUORATE_DEMO_OUTPUT=$scratch/demo.txt
    make test-slow TESTS="${DOCS_TESTS[*]}"
}

stage_protocols() {
    need_venv
    make test-slow TESTS="${PROTOCOL_TESTS[*]}"
}

stage_etcd() {
    need_venv
    prepare_etcd
    make test-slow TESTS="${ETCD_TESTS[*]}"
}

stage_released() {
    need_venv
    make test-slow TESTS="${RELEASED_TESTS[*]}"
}

# run_second_tier FOLDER [SUBFOLDER...]: run FOLDER without the subfolders, and without the tests of other stages.
run_second_tier() {
    local elsewhere=("${@:2}" "${DOCS_TESTS[@]}" "${PROTOCOL_TESTS[@]}" "${ETCD_TESTS[@]}" "${RELEASED_TESTS[@]}")
    make test-slow TESTS="$1 ${elsewhere[*]/#/--ignore=}"
}

stage_slow() {
    need_venv
    prepare_test
    local status=0
    case $1 in
        checker)
            run_second_tier "$SIMULATION_TESTS" || status=$?
            run_second_tier tests/checker "$SIMULATION_TESTS"
            ;;
        others) run_second_tier tests tests/{checker,conformance,models,reports} ;;
        *) run_second_tier "tests/$1" ;;
    esac
    return "$status"
}

stage_playground() {
    need_venv
    prepare_playground
    locked site make playground
    make test-browser --assume-old=playground
}

stage_mac() {
    need_venv
    .venv/bin/python tests/platforms/smoke.py --mac
}

stage_workflows() {
    need_actionlint
    actionlint
}

# Wine's setup may need apt, which the early installations of other stages may still hold.
stage_wine() { locked apt .ci/wine; }

stage_release() {
    need_venv
    local tests
    case $1 in
        stored) tests="tests/released -k latest" ;;
        corpus) tests=tests/corpus ;;
        verdicts) tests=tests/models/test_expected.py ;;
        papers) tests="tests/planted tests/models/test_raft_paper.py -k paper" ;;
        raft-full) tests=tests/models/test_raft_full.py::test_suite_of_a_copy_passes_with_the_shipped_baseline ;;
    esac
    # The required stages have run the other tiers.
    make test-full TESTS="$tests -m full"
}

stage_full() {
    need_venv
    prepare_test
    if [[ $1 == others ]]; then
        prepare_etcd
        locked apt need firefox-esr
    fi
    make test-full SHARD="$1"
}
