name: Quorate
description: Check the project's models, and add receipts and counterexample diagrams to the job summary.
branding:
  icon: check-circle
  color: green

inputs:
  suite:
    description: The suite file to run. Defaults to quorate.toml or pyproject.toml.
    default: ""
  receipts:
    description: "Models to write a receipt for, one per line with options: orders.py --code tests/test_shop.py"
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
        code=0
        quorate test ${SUITE:+"$SUITE"} || code=$?
        while read -r -a words; do
          if [ ${#words[@]} -gt 0 ]; then
            quorate receipt "${words[@]}" --format markdown >> "$GITHUB_STEP_SUMMARY" || code=$?
            echo >> "$GITHUB_STEP_SUMMARY"
          fi
        done <<< "$RECEIPTS"
        for trace in quorate-out/*/*.trace.json quorate-out/*.trace.json; do
          if [ -f "$trace" ]; then
            printf '\n**%s**\n\n```mermaid\n' "$(basename "$trace" .trace.json)" >> "$GITHUB_STEP_SUMMARY"
            quorate show "$trace" --format mermaid >> "$GITHUB_STEP_SUMMARY" || true
            printf '```\n' >> "$GITHUB_STEP_SUMMARY"
          fi
        done
        exit $code
