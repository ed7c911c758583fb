name: Gate

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      nightly:
        description: Run everything in full, with fresh seeds
        type: boolean
        default: false

permissions:
  contents: read

jobs:
  gate:
    runs-on: ubuntu-latest
    # Only for a run that hangs: a slow run must not fail.
    timeout-minutes: 300
    # .ci/run installs Debian's packages, and tests make network namespaces: both need root.
    container:
      image: node:26-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      # git refuses a clone that belongs to another user.
      - run: chown -R root:root .
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
          generate-run-shell: false
      - run: .ci/run ${{ inputs.nightly && '--nightly' || '' }}
