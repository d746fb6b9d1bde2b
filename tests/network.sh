#!/usr/bin/env bash
# Runs a default consortium of four members on the kernel's network, each in its own namespace behind its own router.
# See docs/internals/testing.md, "Real networks".
#
#     tests/network.sh               all scenarios
#     tests/network.sh --short       a few short ones, for CI
#     tests/network.sh SCENARIO...   these, such as burst or overload:mbit=5,seconds=30
#     tests/network.sh --list        the scenarios, with their parameters
#     tests/network.sh --can-run     only checks that this machine has what the test needs
#
# Needs Linux, root, a Release build of src/HotStuff.Host, Node.js 26, iproute2, nftables, conntrack and vde2.
#
#     CHECKOUT=DIR        tests this built checkout instead of the script's own
#     OTHER_CHECKOUT=DIR  alpha, which founds the chain, and gamma run this built checkout of an earlier version
#     WORK=DIR            keeps all files in this new folder, with the logs in DIR/logs
#     SERVICE=DIR         caches the build of the service, outside the repository
#     CONGESTION=NAME     TCP's congestion control, instead of cubic
set -euo pipefail
parts=$(realpath "$(dirname "$0")/network")
repository=$(realpath "$parts/../..")
members=(alpha beta delta gamma)

fail() {
  printf 'failed: %s\n' "$1" >&2
  exit 1
}

# The network, the host names and all processes end with this script.
isolated=(unshare --net --mount --pid --fork --kill-child --mount-proc)

check_machine() {
  [ "$(id -u)" = 0 ] || fail 'only root can create network namespaces'
  hash node ip tc nft conntrack wirefilter || fail 'it needs Node.js, and: apt-get install iproute2 nftables conntrack vde2'
  "${isolated[@]}" sh -ec 'ip link add type bridge; ip link add type veth; ip tuntap add mode tap
    tc qdisc add dev lo root tbf rate 1mbit burst 32k latency 1ms
    nft "add table t; add chain t c; add rule t c ct state new"
    echo 1 > /proc/sys/net/ipv4/ip_forward' || fail 'the kernel must allow namespaces, bridges, veth, tap, tbf, nftables and conntrack'
}

if [ -z "${HAS_OWN_NETWORK:-}" ]; then
  [ "${1:-}" != --list ] || exec node "$parts/run.mjs" --list
  check_machine
  [ "${1:-}" != --can-run ] || exit 0
  node "$parts/run.mjs" --check "$@"
  HAS_OWN_NETWORK=1 exec "${isolated[@]}" bash "$0" "$@"
fi

quietly() {
  local output
  output=$("$@" 2>&1 < /dev/null) || fail "$*: $output"
}

# install_programs CHECKOUT NAME: copies the checkout's program to opt/NAME, and adds the service, which uses the program's libraries.
install_programs() {
  local built=$1/src/HotStuff.Host/bin/Release/net11.0 service=${SERVICE:-$work/service}
  [ -x "$built/hotstuff" ] || fail "$1 is not built (dotnet build -c Release src/HotStuff.Host)"
  cp -r "$built" "$work/opt/$2"
  if ! [ -x "$service/bin/Notary" ] || ! cmp -s "$parts/Notary.cs" "$service/Notary.cs"; then
    mkdir -p "$service"
    rm -f "$service/bin/Notary"
    cp "$parts/Notary.cs" "$repository"/src/HotStuff.Host/RuntimeSettings.* "$service"
    cp "$parts/Notary.proj" "$service/Notary.csproj"
    quietly dotnet build "$service" -c Release -o "$service/bin" --disable-build-servers -p:Libraries="$work/opt/$2"
  fi
  cp "$service"/bin/Notary{,.dll,.runtimeconfig.json} "$work/opt/$2"
  cp "$built/hotstuff.deps.json" "$work/opt/$2/Notary.deps.json"
}

# as MEMBER ARGUMENT...: runs the member's hotstuff in the member's folder.
as() { (cd "$work/$1" && quietly program/hotstuff "${@:2}"); }

# The steps of docs/deploy/several-owners.md. The members are in alphabetical order, as their replicas are.
found_chain() {
  local member replica
  for member in "${members[@]}"; do
    mkdir -m 700 "$work/$member"
    case ${OTHER_CHECKOUT:+$member} in
      alpha | gamma) ln -s ../opt/other "$work/$member/program" ;;
      *) ln -s ../opt/tested "$work/$member/program" ;;
    esac
    as "$member" member create "$member" --host "$member.test" --authority
  done
  as alpha member assemble "$work"/*/*.member.json --chain notary --machine notary --state-machine-version 1
  for replica in "${!members[@]}"; do
    member=${members[replica]}
    [ "$member" = alpha ] || cp "$work/alpha/genesis.json" "$work/$member"
    as "$member" member check genesis.json
    as "$member" provision --genesis genesis.json --key "replica-$replica.key" --authority authority.key --program "$work/$member/program/Notary"
  done
}

[ -z "${WORK:-}" ] || mkdir "$WORK"
work=$(realpath "${WORK:-$(mktemp -d)}")
[ -n "${WORK:-}" ] || trap 'rm -rf "$work"' EXIT
trap 'exit 1' INT TERM
mkdir "$work"/{logs,opt}

mkdir -p /run/netns
mount -t tmpfs netns /run/netns
echo "127.0.0.1 localhost $HOSTNAME" > "$work/hosts"
mount --bind "$work/hosts" /etc/hosts
ip link set lo up

# Nothing needs the system's root certificates, and reading them costs each process most of a second.
export SSL_CERT_FILE=/dev/null SSL_CERT_DIR=$work/none DOTNET_EnableDiagnostics=0 DOTNET_CLI_TELEMETRY_OPTOUT=1
export Logging__Console__FormatterName=simple Logging__Console__FormatterOptions__{SingleLine=true,TimestampFormat='HH:mm:ss.fff '}
# The service is built once, against the older libraries.
[ -z "${OTHER_CHECKOUT:-}" ] || install_programs "$OTHER_CHECKOUT" other
install_programs "${CHECKOUT:-$repository}" tested
found_chain
cd "$work"
node "$parts/run.mjs" "$@"
