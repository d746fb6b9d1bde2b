# Checks that are too slow for each push, or whose result can change without one.
name: Weekly
on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  advisories:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      # An advisory is a warning, and warnings are errors.
      - run: dotnet restore -p:NuGetAudit=true -p:NuGetAuditMode=all
  proofs:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - run: sudo apt-get update && sudo apt-get install -y z3
      - run: dotnet tool install --global dafny --version 4.11.0 --allow-roll-forward
      # The script succeeds if a tool is missing.
      - run: dafny --version && z3 --version && proofs/verify.sh --again
  released:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          # The last release is built from the history.
          fetch-depth: 0
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - run: dotnet build -c Release
      - run: tests/released/run.sh
