#!/usr/bin/env bash
# Four owners run the Settlement sample of the last release. They upgrade to this build's libraries and roll back, one at a time, while all of them
# pay. No payment may be lost or run twice.
#
# Usage: tests/released/service.sh, after dotnet build -c Release. Needs curl and jq. RELEASED, HOTSTUFF and BASE_PORT are as for
# run.sh, and SETTLEMENT=DIR selects the build of the sample that supplies the libraries.
set -euo pipefail
cd "$(dirname "$0")/../.."
source tests/released/consortium.sh Settlement

id_of() { jq -r .authority "$(($1 % 4))"/*.member.json; }
# An owner's payment N gives N cents to the next owner.
send() { post "$1" /payments "payment-$2" "{\"payee\":\"$(id_of $(($1 + 1)))\",\"cents\":$2}"; }

check_debt() {
  local count debt
  count=$(sent_by "$1")
  debt=$(call "$1" /positions | jq --arg payee "$(id_of $(($1 + 1)))" '.answer[] | select(.counterparty == $payee) | -.cents')
  [ "$debt" = $((count * (count + 1) / 2)) ] || fail "${owners[$1]} owes $debt cents after $count payments"
}
# check old|new: that version must accept the other one's receipt.
check() {
  local i
  for i in 0 1 2 3; do
    check_retries "$i" .answer
    check_debt "$i"
  done
  tail -n 1 responses-0 | jq .receipt > receipt.json
  quietly "${tool[$1]}" verify receipt.json --genesis genesis.json
  check_replicas
}

# The upgraded program keeps the released rules, as it must until all owners have upgraded.
rebuild_released_rules() {
  local project=$files/samples/Settlement
  git archive "$release" samples/Settlement | tar -x -C "$files"
  cat > "$project/Settlement.csproj" << 'END'
<Project Sdk="Microsoft.NET.Sdk.Web">
  <PropertyGroup>
    <TargetFramework>net11.0</TargetFramework>
    <ImplicitUsings>enable</ImplicitUsings>
    <Nullable>enable</Nullable>
  </PropertyGroup>
  <ItemGroup>
    <Reference Include="../../new/*.dll" Exclude="../../new/Settlement.dll" Private="false" />
  </ItemGroup>
</Project>
END
  quietly dotnet build "$project" -c Release -o "$project/built"
  cp "$project/built/Settlement.dll" "$files/new"
}

install_programs "${SETTLEMENT:-samples/Settlement/bin/Release/net11.0}"
rebuild_released_rules
cd "$files"
found_chain
for i in 0 1 2 3; do start "$i" old; done
for i in 0 1 2 3; do eventually post "$i" /limits limit "{\"debtor\":\"$(id_of $((i + 3)))\",\"cents\":1000000000000}"; done
under_load replace_all new
check old
under_load replace_all old
check new
for i in 0 1 2 3; do stop "$i"; done
printf 'passed: the service of %s was upgraded and rolled back during %d payments\n' "$release" "$(cat responses-? | wc -l)"
