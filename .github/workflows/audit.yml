# The programs contain their libraries, so a weakness in one of them needs a release of ours.
name: audit
on:
  schedule:
    - cron: "17 5 * * 1"
  workflow_dispatch:
permissions:
  contents: read

jobs:
  packages:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: dotnet restore Orchestrator.sln -p:NuGetAudit=true -p:NuGetAuditMode=all -warnaserror
      - if: ${{ !cancelled() }}
        run: npm audit --package-lock-only
