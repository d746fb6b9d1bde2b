#!/usr/bin/env bash
# Builds what users of the last release have written against this build's packages: its samples, the projects from its templates, and the
# code blocks of its manual. None of them needs a step from the changelog.
#
# Usage: tests/released/programs.sh, after dotnet build -c Release. TEST_PACKAGES=DIR supplies the packages, whose version must be 0.0.N.
set -euo pipefail
cd "$(dirname "$0")/../.."
fail() { printf 'failed: %s\n' "$1" >&2; exit 1; }
source tests/released/build.sh

export DOTNET_CLI_UI_LANGUAGE=en NO_COLOR=1
files=$(mktemp -d)
source=$files/source
trap 'rm -rf "$files"' EXIT
quietly() { "$@" > "$files/log" 2>&1 || fail "$*: $(tail -n 30 "$files/log")"; }

packages=$(realpath -m "${TEST_PACKAGES:-$files/packages}")
# A plain build has not restored the precompiler.
[ -n "${TEST_PACKAGES:-}" ] || quietly dotnet restore src/HotStuff.Host -p:Precompile=true
# No cache has packages with this version.
[ -n "${TEST_PACKAGES:-}" ] || quietly dotnet pack -p:Version="0.0.$(date +%s)" -p:OnlyThisPlatform=true -c Release --no-build -o "$packages"
version=$(basename "$packages"/HotStuff.Hosting.0.0.*.nupkg .nupkg)
version=${version#HotStuff.Hosting.}
cat > "$files/nuget.config" << EOF
<configuration>
  <packageSources><add key="hotstuff" value="$packages" /></packageSources>
  <fallbackPackageFolders><add key="machine" value="${NUGET_PACKAGES:-$HOME/.nuget/packages}" /></fallbackPackageFolders>
</configuration>
EOF
export NUGET_PACKAGES=$files/unpacked

build_samples() {
  local sample
  # The packages bring the analyzer.
  sed -i -E -e '/src\/HotStuff\.Analyzers\//d' \
    -e "s|<ProjectReference Include=\"[./]*src/[^\"]*(HotStuff\.\w+)\.csproj\"|<PackageReference Include=\"\1\" VersionOverride=\"$version\"|" \
    "$source"/samples/*/*.csproj
  for sample in "$source"/samples/*/*.csproj; do
    quietly dotnet build -p:RunAnalyzersDuringBuild=false "$sample"
  done
}

# build_template NAME OPTION...
build_template() {
  quietly dotnet new "${@:2}" -o "$files/$1" --debug:custom-hive "$files/hive"
  quietly dotnet build "$files/$1"
}

build_templates() {
  # The templates reference the packages of their own version.
  quietly dotnet pack "$source/templates/HotStuff.Templates" -p:PackageVersion="$version" -o "$files/templates"
  quietly dotnet new install "$files"/templates/*.nupkg --debug:custom-hive "$files/hive"
  build_template Typed hotstuff-statemachine
  build_template Bytes hotstuff-statemachine --bytes
  build_template Auctions hotstuff-service
  build_template Jwt hotstuff-service --jwt
}

# block PAGE N: prints a page's Nth block of C#.
block() {
  awk -v n="$2" '/```/ { inside = /csharp/ && ++count == n; next } inside' "$source/$1" | grep . || fail "$1 has no block $2"
}

# The files in manual/ give the blocks their surroundings. Each line "// PAGE N" is replaced by that block.
build_manual() {
  local file line target
  mkdir "$source/samples/Manual"
  for file in tests/released/manual/*; do
    target=$source/samples/Manual/$(basename "$file" .in)
    while IFS= read -r line; do
      if [[ $line =~ ^\ *//\ ([A-Za-z/-]+\.md)\ ([0-9]+)$ ]]; then
        # Only a file may begin with using directives.
        block "${BASH_REMATCH[@]:1}" | if [[ $line == ' '* ]]; then sed '/^using [A-Za-z.]*;$/d'; else cat; fi
      else
        printf '%s\n' "${line//VERSION/$version}"
      fi
    done < "$file" > "$target"
  done
  quietly dotnet build -p:RunAnalyzersDuringBuild=false "$source/samples/Manual"
}

check_out "$source"
build_samples
build_templates
build_manual
echo "passed: the samples, templates and manual of $release build against these packages"
