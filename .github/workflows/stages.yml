name: Stages of .ci/run

on:
  workflow_call:
    inputs:
      stages:
        description: The names of the stages, separated by spaces.
        type: string
        required: true

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-latest
    # The stages install Debian's packages. `--init` reaps the processes that tests kill.
    container:
      image: python:3.15-bookworm
      options: --init
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: "26"
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run ${{ inputs.stages }}
