# See docs/releasing.md. npm knows this workflow by the name of its file.
name: Publish

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  gate:
    uses: ./.github/workflows/gate.yml

  publish:
    needs: gate
    # Provenance needs a runner that GitHub hosts, and an ID token.
    runs-on: ubuntu-latest
    timeout-minutes: 30
    environment: npm
    permissions:
      contents: read
      id-token: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          check-latest: true
          package-manager-cache: false
      - name: Build, pack and try the packs
        run: npm run release -- "${GITHUB_REF_NAME#v}" --tagged
      - name: Upload with provenance
        env:
          NPM_CONFIG_PROVENANCE: "true"
        run: sh dist/release/upload.sh
