name: Quorate
description: Check the project's models, annotate failures, and add results, receipts and diagrams to the job summary.
branding:
  icon: check-circle
  color: green

inputs:
  suite:
    description: The suite file to run. Defaults to quorate.toml or pyproject.toml. Optional if receipts are given.
    default: ""
  receipts:
    description: "Models to write a receipt for, one per line with options: orders.py --code tests/test_shop.py. Quote a path that contains spaces."
    default: ""
  artifact:
    description: The name of the artifact with the HTML report and the traces. Each use in a workflow needs its own.
    default: quorate-report

runs:
  using: composite
  steps:
    - name: Install Quorate
      shell: bash
      run: >-
        command -v quorate >/dev/null ||
        python -m pip install --quiet --constraint "$GITHUB_ACTION_PATH/constraints.txt" "$GITHUB_ACTION_PATH"
    - name: Restore the cache
      id: cache
      uses: actions/cache/restore@v6
      with:
        path: ${{ runner.temp }}/quorate-cache
        # An entry cannot be overwritten, so each run saves its own and restores the newest.
        key: ${{ inputs.artifact }}-${{ runner.os }}-${{ runner.arch }}-${{ github.run_id }}-${{ github.run_attempt }}
        restore-keys: ${{ inputs.artifact }}-${{ runner.os }}-${{ runner.arch }}-
    - name: Check
      shell: bash
      env:
        SUITE: ${{ inputs.suite }}
        RECEIPTS: ${{ inputs.receipts }}
        BASE: ${{ github.event.pull_request.base.sha || github.event.merge_group.base_sha || (!github.event.created && github.event.before) || '' }}
        MERGE: ${{ github.event_name == 'pull_request' && github.sha || '' }}
        XDG_CACHE_HOME: ${{ runner.temp }}/quorate-cache
      run: |
        code=0 omitted=0 section=$(mktemp)
        trap 'rm -f "$section" "$section.words"' EXIT
        touch "$GITHUB_STEP_SUMMARY"

        # GitHub discards a summary above 1 MiB, so a section that does not fit goes to the log.
        add_section() {
          if (( $(wc -c < "$GITHUB_STEP_SUMMARY") + $(wc -c < "$section") <= 1000000 )); then
            { cat "$section"; echo; } >> "$GITHUB_STEP_SUMMARY"
          else
            omitted=$((omitted + 1))
            cat "$section"
          fi
        }

        # Keep the more severe of two exit codes, in Quorate's order. Any other code, as after a crash, is the worst.
        record() {
          for milder in 0 10 20 13 11 12 14 75 2 151 150 255; do
            if (( $1 == milder )); then return; fi
            if (( code == milder )); then code=$1; return; fi
          done
        }

        # No check matches the empty pattern, so this only looks for the suite.
        has_no_suite() { [[ $(quorate test --only '' --out quorate-out/suite 2>&1) = *'no suite found'* ]]; }

        # The repository may be checked out in a subfolder of the workspace.
        if [[ -d $SUITE ]]; then project=$SUITE; else project=$(dirname -- "${SUITE:-.}"); fi
        git() { command git -C "$project" "$@"; }

        # In a container job, another user owns the checkout, so git would refuse to read its history.
        checkout=$(cd "$project" 2> /dev/null && pwd -P || true)
        while [[ -n $checkout && ! -e $checkout/.git ]]; do checkout=${checkout%/*}; done
        if [[ -n $checkout ]]; then
          count=${GIT_CONFIG_COUNT:-0}
          export "GIT_CONFIG_KEY_$count=safe.directory" "GIT_CONFIG_VALUE_$count=$checkout" GIT_CONFIG_COUNT=$((count + 1))
        fi

        # The event's base can be older than the commit into which GitHub merged the pull request.
        if [[ -n $MERGE && $(git rev-parse HEAD) = "$MERGE" ]]; then
          parents=($(git cat-file commit HEAD | sed -n '1,/^$/s/^parent //p'))
          if (( ${#parents[@]} == 2 )); then BASE=${parents[0]}; fi
        fi
        # An edit is compared with the commit that last changed the baseline, which may be of any age.
        # If a fetch fails, Quorate reports what is missing.
        if [[ $(git rev-parse --is-shallow-repository 2> /dev/null) = true ]]; then
          git fetch --quiet --no-tags --no-recurse-submodules --unshallow origin "$(git rev-parse HEAD)" || true
        fi
        if [[ -n $BASE ]] && ! git cat-file -e "$BASE" 2> /dev/null; then
          git fetch --quiet --no-tags origin "$BASE" || true
        fi

        # The suite draws its own counterexamples in the summary, so its traces are kept apart from the others.
        if [[ -z $SUITE && $RECEIPTS = *[![:space:]]* ]] && has_no_suite; then
          echo 'The project has no suite, so only the receipts are checked.'
        else
          quorate test ${SUITE:+"$SUITE"} ${BASE:+--base "$BASE"} --format github --out quorate-out/suite || code=$?
        fi

        while IFS= read -r line; do
          [[ $line = *[![:space:]]* ]] || continue
          # xargs honors quotes and backslashes, and expands nothing.
          if ! xargs printf '%s\0' <<< "${line%$'\r'}" > "$section.words"; then
            echo "error: this line of receipts has an unmatched quote: $line" >&2
            record 2
            continue
          fi
          words=()
          while IFS= read -r -d '' word; do words+=("$word"); done < "$section.words"
          quorate receipt "${words[@]}" --format markdown < /dev/null > "$section" || record $?
          add_section
        done <<< "$RECEIPTS"

        for trace in quorate-out/*/*.trace.json quorate-out/*.trace.json; do
          if [ -f "$trace" ] && diagram=$(quorate show "$trace" --format mermaid); then
            name=${trace#quorate-out/}
            printf '**`%s`**\n\n```mermaid\n%s\n```\n' "${name%.trace.json}" "$diagram" > "$section"
            add_section
          fi
        done
        if (( omitted > 0 )); then
          echo "Receipts and diagrams that exceed the size limit of this summary are in the log: $omitted." >> "$GITHUB_STEP_SUMMARY"
        fi
        exit $code
    - name: Save the cache
      # Every branch can restore the default branch's entry. Entries of other branches would only evict it.
      if: >-
        ${{ !cancelled() && github.event_name != 'pull_request_target'
        && github.ref == format('refs/heads/{0}', github.event.repository.default_branch) }}
      uses: actions/cache/save@v6
      with:
        path: ${{ runner.temp }}/quorate-cache
        key: ${{ steps.cache.outputs.cache-primary-key }}
    - name: Upload the report
      if: ${{ !cancelled() }}
      uses: actions/upload-artifact@v7
      with:
        name: ${{ inputs.artifact }}
        path: quorate-out/suite
        if-no-files-found: ignore
        overwrite: true
