# The programs in opt: the release that founds the chain, and this build, installed from its packages.

install_programs() {
  local released=${RELEASED:-$work/released} version
  programs=$(realpath -m "${PROGRAMS:-$work/programs}")
  build_release src/HotStuff.Host "$released/$release" "$work"
  build_release samples/Settlement "$released/$release-settlement" "$work"
  copy_program "$released/$release" released
  copy_program "$released/$release-settlement" version-1

  [ -d "$programs/hotstuff" ] || install_tool
  copy_program "$programs/hotstuff" hotstuff
  local last=$((2 + $(count_planned rules)))
  for ((version = 2; version <= last; version++)); do
    build_ledger "version-$version" "$version"
  done
  rigged=rigged-$last
  [ -n "${minutes:-}" ] || build_ledger "$rigged" "$last" rig
}

# The owners' users may be unable to reach the caches.
copy_program() {
  cp -rL "$1" "$work/opt/$2"
  chmod -R a+rX "$work/opt/$2"
}

quietly() { "$@" > "$work/logs/build.txt" 2>&1 || fail "$*: $(tail -n 20 "$work/logs/build.txt")"; }

install_tool() {
  local cache=${NUGET_PACKAGES:-$HOME/.nuget/packages}
  [ -x src/HotStuff.Host/bin/Release/net11.0/hotstuff ] || fail 'the program is not built (dotnet build -c Release)'
  mkdir -p "$programs/source" "$cache"
  if [ -n "${TEST_PACKAGES:-}" ]; then
    cp -rT "$TEST_PACKAGES" "$programs/packages"
  else
    # No cache has packages with this version.
    quietly dotnet msbuild "$parts/Packages.proj" -p:Version="0.0.$(date +%s)" -m -nodeReuse:false -p:PackageOutputPath="$programs/packages"
  fi
  cat > "$programs/nuget.config" << EOF
<configuration>
  <packageSources><add key="hotstuff" value="$programs/packages" /></packageSources>
  <fallbackPackageFolders><add key="machine" value="$cache" /></fallbackPackageFolders>
</configuration>
EOF
  NUGET_PACKAGES=$programs/unpacked quietly dotnet tool install hotstuff --tool-path "$programs/hotstuff" --source "$programs/packages"
}

# build_ledger NAME VERSION [EDIT]: edits the sample as its developer would, and builds it against the packages.
build_ledger() {
  local source=$programs/source version
  if [ ! -d "$programs/$1" ]; then
    rm -f "$source"/*.cs
    cp samples/Settlement/*.cs src/HotStuff.Host/RuntimeSettings.* "$source"
    cp "$parts/Settlement.proj" "$source/Settlement.csproj"
    # The sample's own version 3 begins together with the first one that this test adds.
    edit "$source/Ledger.cs" 's/LatestVersion => 3/LatestVersion => 2/'
    for ((version = 3; version <= $2; version++)); do
      add_version "$source" "$version"
    done
    [ -z "${3:-}" ] || "$3" "$source"
    rm -rf "$source/bin/published"
    NUGET_PACKAGES=$programs/unpacked quietly dotnet publish "$source" -o "$source/bin/published" -nodeReuse:false \
      -p:Versions="$repository/Directory.Packages.props"
    cp -r "$source/bin/published" "$programs/$1"
  fi
  copy_program "$programs/$1" "$1"
}

# edit FILE SED_SCRIPT
edit() {
  local before
  before=$(cat "$1")
  sed -i -E "$2" "$1"
  [ "$(cat "$1")" != "$before" ] || fail "'$2' changes nothing in $1"
}

# add_version SOURCE N: a payment gets the member noteN, and the table of payments the index cents-N.
add_version() {
  edit "$1/Ledger.cs" "s/LatestVersion => [0-9]+/LatestVersion => $2/"
  edit "$1/Ledger.cs" "s/(record Pay\(.*)\) :/\1, [Since($2)] string? Note$2 = null) :/"
  edit "$1/Ledger.cs" "s/(_payments = new\(.*)\);/\1, new TableIndex<long, Payment>(\"cents-$2\", row => row.Cents, since: $2));/"
}

# rig SOURCE: the replica misbehaves, its client floods, and its ledger lets one amount exceed every limit.
rig() {
  cp "$parts"/Hostile*.cs "$1"
  edit "$1/Program.cs" 's/AddTypedReplica<Ledger>\(\)/AddTypedClient<Ledger>().AddHostedService<HostileReplica>().AddHostedService<HostileFlood>()/'
  edit "$1/Program.cs" 's/\.AddHotStuffReplica\(\)//'
  edit "$1/Ledger.cs" "s/> theirs.LimitCents,/> theirs.LimitCents \&\& pay.Cents != $rigged_cents,/"
}
