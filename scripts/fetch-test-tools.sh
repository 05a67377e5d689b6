#!/usr/bin/env bash
# Provides the programs that some tests need, from the machine's own Debian mirror, and fails if it can't.
# nats-server, promtool and restic are unpacked into the folder given as argument. Chromium has too many libraries for
# that, so it is installed. Debian's rclone lacks the S3 server, so that comes from conda-forge, and so does the compiler
# for the Go client. The Python client comes through pip. Programs that are already there are kept.
set -euo pipefail
mkdir -p "$1"
tools=$(cd "$1" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

fail() {
  echo "Can't fetch $1. $2" >&2
  exit 1
}

# Extracts the package $1 into $work/$suite/$1, without touching the machine's package lists. Only Debian's unstable suite
# has a nats-server that is recent enough. $3 names another suite.
extract() {
  local mirror apt suite=${3:-unstable}
  local work=$work/$suite
  mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' 2>/dev/null | grep -E '/debian/?$' | head -n 1) || true
  [[ -n $mirror ]] || fail "$1" "This machine has no Debian mirror. $2"
  apt=(apt-get -qq -o "Dir::Etc::SourceList=$work/sources.list" -o Dir::Etc::SourceParts=/nonexistent
    -o "Dir::State::Lists=$work/lists" -o "Dir::Cache=$work/cache" -o "APT::Sandbox::User=$(id -un)")
  if [[ ! -d $work/lists ]]; then
    mkdir -p "$work/lists/partial" "$work/cache/archives/partial"
    echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $suite main" >"$work/sources.list"
    "${apt[@]}" update --error-on=any || fail "$1" "The package list of $mirror is not available. $2"
  fi
  (cd "$work" && "${apt[@]}" download "$1" && dpkg --extract "$1"_*.deb "$1") || fail "$1" "$2"
}

# Unpacks the executable $1 from the package of the same name. $4 names the file.
unpack() {
  extract "$@"
  install -m 755 "$(find "$work/${3:-unstable}/$1/usr" -type f -path "*bin/$1")" "$tools/${4:-$1}"
}

if [[ -z ${PEER:-} && ! -x $tools/nats-server ]]; then
  unpack nats-server 'Set PEER to the path of a nats-server 2.15.'
fi
"${PEER:-$tools/nats-server}" --version

if [[ -z ${OLD_PEER:-} && ! -x $tools/nats-server-old ]]; then
  unpack nats-server 'Set OLD_PEER to the path of a nats-server 2.9.' bookworm nats-server-old
fi
"${OLD_PEER:-$tools/nats-server-old}" --version

export PATH="$PATH:$tools"
command -v promtool >/dev/null || unpack promtool 'Put promtool on the PATH.'
promtool --version | sed -n 1p

# The tests look in the folder first, because the machine's own restic and rclone may be too old. The image has trixie's.
export PATH="$tools:$PATH"
restic forget --help 2>/dev/null | grep 'Exit status is 10' >/dev/null ||
  unpack restic 'Put restic 0.17 or later on the PATH.' trixie
restic version
if ! rclone serve --help 2>/dev/null | grep '^ *s3 ' >/dev/null; then
  micromamba create --yes --quiet --channel conda-forge --prefix "$work/rclone" rclone ||
    fail rclone 'Fetching it takes micromamba. Put that on the PATH, or an rclone that has "serve s3".'
  install -m 755 "$work/rclone/bin/rclone" "$tools/rclone"
fi
rclone version | sed -n 1p

outdated=()
for source in "$(dirname "$0")"/../{test/conformance/libraries,examples/workers}/*.go; do
  [[ $tools/go-$(basename "$source" .go) -nt $source ]] || outdated+=("$source")
done
if ((${#outdated[@]} > 0)); then
  advice='Build each NAME.go in test/conformance/libraries and examples/workers yourself, as .peer/go-NAME.'
  mkdir -p "$work/gopath"
  for package in golang-github-{nats-io-{go-nats,nkeys,nuid},klauspost-compress}-dev golang-golang-x-{crypto,sys}-dev; do
    extract "$package" "$advice"
    cp -r "$work/unstable/$package/usr/share/gocode/src" "$work/gopath"
  done
  micromamba create --yes --quiet --channel conda-forge --prefix "$work/go" go-nocgo || fail Go "$advice"
  for source in "${outdated[@]}"; do
    GO111MODULE=off CGO_ENABLED=0 GOPATH=$work/gopath GOCACHE=$work/gocache \
      "$work/go/bin/go" build -o "$tools/go-$(basename "$source" .go)" "$source"
  done
fi

if ! PYTHONPATH=$tools/python python3 -c 'import nats' 2>/dev/null; then
  python3 -m pip install --quiet --retries 0 --target "$tools/python" nats-py || fail nats-py 'Install it for python3.'
fi

if ! command -v chromium >/dev/null; then
  { apt-get -qq update && apt-get -qq install --yes --no-install-recommends chromium; } ||
    fail Chromium 'Installing it takes root and apt-get. Put chromium on the PATH.'
fi
chromium --version
