using System.Text.RegularExpressions;

namespace HotStuff.Signer.Tests;

public sealed partial class StatementKindTests
{
    private static readonly string[] SignedByOthers =
        ["hotstuff/commands/1", "hotstuff/grant/1", "hotstuff/grant-use/1", "hotstuff/open-session/1", "hotstuff/read-backup/1", "hotstuff/value-host/1"];

    private static readonly string[] OnlyHashed = ["hotstuff/latest-query/1"];

    [Fact]
    public void A_signer_process_knows_everything_that_replicas_sign()
    {
        string[] files = ["src/HotStuff.Consensus/Encoding/SignedBytes.cs", "src/HotStuff.Client/ClientProtocol/Wire/ConnectionStatements.cs"];
        var signed = files.SelectMany(file => Tag().Matches(Checkout.Read(file)))
            .Select(match => match.Groups["tag"].Value);

        Assert.Equal(
            signed.Except(SignedByOthers).Except(OnlyHashed).Order(StringComparer.Ordinal),
            StatementKind.All.Select(kind => kind.Tag).Order(StringComparer.Ordinal));
    }

    [GeneratedRegex("\"(?<tag>hotstuff/[^\"]+)\"u8", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Tag();
}
