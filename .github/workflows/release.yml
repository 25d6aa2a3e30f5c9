name: release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: write # The last step creates the release.

jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
          cache: false
      - name: Compare the tag with the source
        run: |
          version=$(scripts/version.sh)
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::The source of $GITHUB_REF_NAME has the version $version; set the number in internal/version, and tag again."
            exit 1
          fi
      - run: make release
      - run: make --old-file=release test-release
      - run: gh release create "$GITHUB_REF_NAME" dist/* --draft --verify-tag --notes "CHANGELOG.md says what to do before an upgrade."
        env:
          GH_TOKEN: ${{ github.token }}
