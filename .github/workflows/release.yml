# Makes a release for each tag vX.Y.Z, and tries its files on other systems before it publishes them.
# docs/operating/releasing.md names the two secrets.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read

jobs:
  make:
    runs-on: ubuntu-24.04
    container: debian:12
    timeout-minutes: 180
    steps:
      - run: apt-get update && apt-get install -y ca-certificates curl git libicu72 make
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - name: Write the keys to files
        env:
          SIGNING_KEY: ${{ secrets.SIGNING_KEY }}
          OPENPGP_KEY: ${{ secrets.OPENPGP_KEY }}
        run: |
          umask 077
          printenv SIGNING_KEY >/run/signing.pem
          printenv OPENPGP_KEY >/run/openpgp.asc
      - run: git config --global --add safe.directory "$PWD"
      - run: make release SIGNING_KEY=/run/signing.pem OPENPGP_KEY=/run/openpgp.asc
      - run: test "v$(cat out/release/latest)" = "$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: out/release
          compression-level: 0

  try:
    needs: make
    timeout-minutes: 20
    strategy:
      fail-fast: false
      matrix:
        include:
          - { system: ubuntu-22.04, sudo: sudo }
          - { system: ubuntu-24.04, sudo: sudo }
          - { system: ubuntu-24.04-arm, sudo: sudo }
          - { system: ubuntu-24.04, container: "almalinux:9" }
          - { system: macos-15 }
    runs-on: ${{ matrix.system }}
    container: ${{ matrix.container }}
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
      - name: Install
        env:
          SUDO: ${{ matrix.sudo }}
        run: |
          $SUDO env ORC_RELEASES="file://$PWD" sh install.sh
          PATH=$HOME/.local/bin:$PATH orc --version
      - name: Begin a cluster
        if: matrix.sudo
        run: sudo orcd init >/dev/null && sudo orc node ls

  try-windows:
    needs: make
    runs-on: windows-2025
    timeout-minutes: 20
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
      - run: cp ./*/orc-*-windows-amd64.exe orc.exe && ./orc.exe --version
        shell: bash

  publish:
    needs: [try, try-windows]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
      - env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: gh release create "$GITHUB_REF_NAME" --verify-tag --notes "See CHANGELOG.md." "$(cat latest)"/*
