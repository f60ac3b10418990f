name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  stages:
    strategy:
      fail-fast: false
      matrix:
        stages:
          - lint site types wheel workflows test
          - demo docs
          - protocols etcd released
          - slow-checker slow-models
          - slow-reports slow-conformance slow-others
          - playground mac
    uses: ./.github/workflows/stages.yml
    with:
      stages: ${{ matrix.stages }}

  smoke:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - run: python -m pip install --constraint constraints.txt ".[mcp]"
      - run: python tests/platforms/smoke.py
