# Runs the gate for every change, and then makes the files of a release. A version tag, or a start by
# hand, also runs the release level. It publishes nothing.
name: CI

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  tests:
    strategy:
      fail-fast: false
      matrix:
        target: ${{ fromJSON((github.ref_type == 'tag' || github.event_name == 'workflow_dispatch') && '["check", "test-release"]' || '["check"]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ matrix.target == 'check' && 60 || 300 }}
    steps:
      - uses: actions/checkout@v5
        with:
          # Tests of upgrades build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      # With micromamba on the PATH, Kubernetes is downloaded and not built.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Run the tests as root
        run: |
          sudo git config --system --add safe.directory '*'
          sudo env "PATH=$PATH" GANTRY_LOGS=.gantry/gate make ${{ matrix.target }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ matrix.target }}
          path: |
            .gantry/gate
            .gantry/release
          include-hidden-files: true

  release:
    needs: tests
    runs-on: ubuntu-24.04
    # The image takes its libraries from the Debian that makes it.
    container: node:26-bookworm
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Make the release
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          make release
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: dist/release
          if-no-files-found: error
