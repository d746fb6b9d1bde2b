#!/usr/bin/env bash
# Compiles the .proto files to C#. The result is committed, so that a build needs no protoc, which does not run on every platform.
# PROTOC names a compiler. By default, the script downloads the one for Linux x64.
set -euo pipefail
cd "$(dirname "$0")/.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# Its protoc must not be newer than Google.Protobuf in Directory.Packages.props.
tools=2.86.0
if [ -z "${PROTOC:-}" ]; then
  cat > "$work/Tools.csproj" << PROJECT
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><TargetFramework>net11.0</TargetFramework></PropertyGroup>
  <ItemGroup><PackageDownload Include="Grpc.Tools" Version="[$tools]" /></ItemGroup>
</Project>
PROJECT
  dotnet restore "$work" --packages "$work/packages" --verbosity quiet
  PROTOC=$work/packages/grpc.tools/$tools/tools/linux_x64/protoc
fi

for source in src/*/*/proto/*.proto; do
  folder=$(dirname "$source")
  "$PROTOC" --proto_path="$(dirname "$folder")" --csharp_out="$folder" --csharp_opt=internal_access,file_extension=.g.cs "$source"
  # ArchitectureTests compares this digest with the source.
  printf '// %s %s\n' "$(sha256sum < "$source" | cut -c 1-64)" "$source" >> "$(echo "$folder"/*.g.cs)"
done
