# Runs the first tier of tests for each push and pull request.
name: test

on:
  push:
    branches: ["**"]
  pull_request:

permissions:
  contents: read

concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      # The same image as in release.yml.
      image: swift:6.3-bookworm
      # Tests make namespaces and mount disks, and a skipped test fails here. The init process reaps their nodes.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: apt-get update && apt-get install -y --no-install-recommends make python3
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: make test
