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

runs:
  using: composite
  steps:
    - name: Install Quorate
      shell: bash
      run: command -v quorate >/dev/null || python -m pip install --quiet "$GITHUB_ACTION_PATH"
    - name: Check
      shell: bash
      env:
        SUITE: ${{ inputs.suite }}
        RECEIPTS: ${{ inputs.receipts }}
      run: |
        code=0 omitted=0 section=$(mktemp)
        trap 'rm -f "$section" "$section.words" "$section.log"' EXIT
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

        # The suite draws its own counterexamples in the summary, so its traces are kept apart from the others.
        quorate test ${SUITE:+"$SUITE"} --format github --out quorate-out/suite > "$section.log" 2> "$section" || code=$?
        if [[ $code = 2 && -z $SUITE && $RECEIPTS = *[![:space:]]* ]] && grep -q 'no suite found' "$section"; then
          code=0
          echo 'The project has no suite, so only the receipts are checked.'
        else
          cat "$section" >&2
          cat "$section.log"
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
