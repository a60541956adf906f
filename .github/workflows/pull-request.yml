# Runs the checks that need no privileges. `make test` needs a whole machine, because it starts containers.
name: pull request
on:
  pull_request:
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - run: sudo apt-get update && sudo apt-get install -y gcc libc6-dev zlib1g-dev libsqlite3-dev shellcheck
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: make lint unit
