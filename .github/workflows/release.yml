# Builds the release of a tag such as v0.5.0, and attaches its files to a draft release. A maintainer publishes the draft.
# The files are unsigned, because this workflow has no key. See "Make a release" in CONTRIBUTING.md.
name: Release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-go@v5
        with:
          go-version: 1.27.x
          check-latest: true
          cache: false # a release must not contain the output of another workflow
      - name: Check that the tag names the version in the source
        run: |
          if ! grep -qxF "var Version = \"${GITHUB_REF_NAME#v}\"" internal/base/version/release.go; then
            echo "The tag $GITHUB_REF_NAME differs from Version in internal/base/version/release.go. Correct one of them." >&2
            exit 1
          fi
      - run: sudo scripts/setup packaging
      - run: make check-release
      - run: make release
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: dist/release
          if-no-files-found: error

  # Only this job may write to the repository, and it runs none of the repository's code.
  draft:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
      - run: sha256sum --check SHA256SUMS
      - env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "gpcs ${GITHUB_REF_NAME#v}" --notes "See CHANGELOG.md." ./*
