# Searches for new faults every night. CI uses fixed seeds, so that a change is judged only by what it changes.
name: Explore

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  explore:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        target: ["explore MINUTES=60", "sim-mutants"]
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-go@v5
        with:
          go-version: 1.27.x
          check-latest: true
      - if: startsWith(matrix.target, 'explore')
        run: make ${{ matrix.target }}
      # Some mutants are caught only on whole nodes, which need root.
      - if: matrix.target == 'sim-mutants'
        run: |
          sudo git config --system --add safe.directory "$PWD"
          sudo env PATH="$PATH" make sim-mutants
      - name: Keep the traces
        if: failure() && startsWith(matrix.target, 'explore')
        uses: actions/upload-artifact@v4
        with:
          name: traces
          path: dist/explore
