# The record of `.ci/run --release`: build/release-check/INPUTS/STAGE has the seconds that a passed stage took.

MANUAL=('docs/*.md' 'benchmarks/*.md' README.md CHANGELOG.md CONTRIBUTING.md tests/README.md)

# source_hash [PATHSPEC...]: print a hash of all files that git does not ignore, committed or not, except these.
source_hash() (
    # Without GIT_DIR, an unpacked archive would use an enclosing repository.
    export GIT_DIR=$root/.git GIT_INDEX_FILE=$scratch/index.$BASHPID
    git read-tree HEAD && git add --all || exit
    (($# == 0)) || git rm --quiet --cached --force --ignore-unmatch -- "$@" || exit
    git write-tree
)

require_unchanged_source() {
    [[ $(source_hash) == "$checked_source" ]] && return
    echo "error: the source changed during the release check; see 'git status'" >&2
    return 1
}

record_of() {
    local inputs=$checked_source
    if is_listed "$1" "${INDEPENDENT_OF_MANUAL[@]}"; then inputs=$checked_code; fi
    echo "$root/build/release-check/$inputs/$1"
}

has_passed() { [[ -s $(record_of "$1") ]]; }

# Open the record of this source, and deselect the stages that it has.
start_release() {
    # These variables would make a stage pass on fewer or weaker tests.
    unset PYTEST_ADDOPTS QUORATE_NO_OPTIMIZE QUORATE_UPDATE_GOLDEN
    # The shards run the sampled cases.
    export QUORATE_TEST_OFFSET=none
    checked_source=$(source_hash) || { echo "error: the release check needs a git checkout" >&2; exit 2; }
    checked_code=$(source_hash "${MANUAL[@]}") || exit 2
    mkdir -p "$root"/build/release-check/{"$checked_source","$checked_code"} || exit

    local stage pending=()
    for stage in "${selected[@]}"; do
        has_passed "$stage" || pending+=("$stage")
    done
    selected=("${pending[@]}")
}

run_release_stage() (
    set -e
    local started=$SECONDS
    require_unchanged_source
    run_stage "$1"
    require_unchanged_source
    echo $((SECONDS - started)) >"$(record_of "$1")"
)

# Print every stage's result, including those of earlier calls. Fail if a stage of this call failed.
report_release() {
    local stage seconds total=0 overall=passed left=()
    if $is_partial; then overall=partial; fi
    for stage in "${REQUIRED[@]}" "${OPTIONAL[@]}"; do
        if has_passed "$stage"; then
            seconds=$(<"$(record_of "$stage")")
            total=$((total + seconds))
            result_row "$stage" passed "$seconds"
            continue
        fi
        left+=("$stage")
        if is_listed "$stage" "${selected[@]}"; then
            cat "$scratch/$stage.row"
            overall=FAILED
        elif ! $is_partial; then
            overall=FAILED
        fi
    done
    require_unchanged_source || overall=FAILED
    result_row total "$overall" "$total"
    echo
    if [[ $overall == passed ]]; then
        echo "The release check passed."
    else
        echo "Left to run: ${left[*]:-nothing}"
        echo "Run 'make release-check' to complete the check."
    fi
    [[ $overall != FAILED ]]
}
