# Publishes the files of `make release` for a tag such as 0.4.0.
name: release

on:
  push:
    tags: ["[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

jobs:
  build:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    container:
      # Debian 12 is the oldest system on which the tests pass.
      image: swift:6.3-bookworm
      # Tests make namespaces and mount disks, and a skipped test fails here. The init process reaps their nodes.
      options: --privileged --init
    env:
      DEBFULLNAME: ${{ vars.DEBFULLNAME }}
      DEBEMAIL: ${{ vars.DEBEMAIL }}
    steps:
      - uses: actions/checkout@v5
      - run: apt-get update && apt-get install -y --no-install-recommends make python3
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: make build
      - name: The tag is the version of the executable
        run: test "$(.build/release/auto-cluster-sync --version)" = "$GITHUB_REF_NAME"
      - run: make release
      - uses: actions/upload-artifact@v6
        with:
          name: ${{ matrix.runner }}
          path: dist/
          if-no-files-found: error

  publish:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          merge-multiple: true
      - run: sha256sum --check ./*.sha256
      - run: gh release create "$GITHUB_REF_NAME" ./* --verify-tag --notes "CHANGELOG.md lists the changes."
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
