<?xml version="1.0" encoding="utf-8"?>
<!-- dotnet tool install reads this file from the package hotstuff, and installs the package that fits the platform best. -->
<DotNetCliTool Version="2">
  <Commands>
    <Command Name="hotstuff" />
  </Commands>
  <RuntimeIdentifierPackages>
    <!-- The platforms that RocksDB supports. -->
    <RuntimeIdentifierPackage RuntimeIdentifier="linux-x64" Id="hotstuff.linux-x64" />
    <RuntimeIdentifierPackage RuntimeIdentifier="linux-arm64" Id="hotstuff.linux-arm64" />
    <RuntimeIdentifierPackage RuntimeIdentifier="linux-musl-x64" Id="hotstuff.linux-musl-x64" />
    <RuntimeIdentifierPackage RuntimeIdentifier="linux-musl-arm64" Id="hotstuff.linux-musl-arm64" />
    <RuntimeIdentifierPackage RuntimeIdentifier="osx-x64" Id="hotstuff.osx-x64" />
    <RuntimeIdentifierPackage RuntimeIdentifier="osx-arm64" Id="hotstuff.osx-arm64" />
    <RuntimeIdentifierPackage RuntimeIdentifier="win-x64" Id="hotstuff.win-x64" />
    <!-- All other platforms get no native libraries, and cannot run a replica. -->
    <RuntimeIdentifierPackage RuntimeIdentifier="any" Id="hotstuff.any" />
  </RuntimeIdentifierPackages>
</DotNetCliTool>
