# The record of `.ci/run --release`: build/release-check/SOURCE/STAGE has the seconds that a passed stage took.

# Print a hash of all files that git does not ignore, committed or not.
source_hash() (
    # Without GIT_DIR, an unpacked archive would use an enclosing repository.
    export GIT_DIR=$root/.git GIT_INDEX_FILE=$scratch/index.$BASHPID
    git read-tree HEAD && git add --all && git write-tree
)

require_unchanged_source() {
    [[ $(source_hash) == "$checked_source" ]] && return
    echo "error: the source changed during the release check; see 'git status'" >&2
    return 1
}

has_passed() { [[ -s $record/$1 ]]; }

# Open the record of this source, and deselect the stages that it has.
start_release() {
    # These variables would make a stage pass on fewer or weaker tests.
    unset PYTEST_ADDOPTS MARKERS QUORATE_NO_OPTIMIZE QUORATE_UPDATE_GOLDEN
    # The shards run the sampled cases.
    export QUORATE_TEST_OFFSET=none
    checked_source=$(source_hash) || { echo "error: the release check needs a git checkout" >&2; exit 2; }
    record=$root/build/release-check/$checked_source
    mkdir -p "$record" || exit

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
    echo $((SECONDS - started)) >"$record/$1"
)

# Print every stage's result, including those of earlier calls. Fail if a stage of this call failed.
report_release() {
    local stage seconds total=0 overall=passed left=()
    if $is_partial; then overall=partial; fi
    for stage in "${REQUIRED[@]}" "${OPTIONAL[@]}"; do
        if has_passed "$stage"; then
            seconds=$(<"$record/$stage")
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
