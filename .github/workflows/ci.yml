# .ci/run and the Makefile define the checks, so that they are the same here and on a developer's machine.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        command: [".ci/run", "make race"]
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-go@v5
        with:
          # Use the latest patch release. The minimum version in go.mod would fail govulncheck.
          go-version: 1.27.x
          check-latest: true
      - uses: actions/setup-node@v4
        with:
          node-version: 26.x
      # The whole-node tests need root. sudo would otherwise reset PATH, and use root's empty Go caches.
      - name: Run the checks
        run: |
          sudo git config --system --add safe.directory "$PWD"
          sudo env PATH="$PATH" GOCACHE="$(go env GOCACHE)" GOMODCACHE="$(go env GOMODCACHE)" ${{ matrix.command }}
      - name: Return the Go caches to the runner's user, so that they can be saved
        if: always()
        run: sudo chown -R "$(id -u)" "$(go env GOCACHE)" "$(go env GOMODCACHE)"
