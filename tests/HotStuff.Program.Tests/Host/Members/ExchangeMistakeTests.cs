using HotStuff.Crypto;

namespace HotStuff.Host.Tests.Members;

/// <summary>Mistakes that owners make when they exchange files and fingerprints.</summary>
public sealed class ExchangeMistakeTests : IDisposable
{
    private const string Printed = "Q9W1D-FWF07-7YMGA-183F5-VBH24-ER06R-D3JRB-QN75M-23ZP3";

    private readonly Owners _owners = new();

    public void Dispose() => _owners.Dispose();

    [Theory]
    [InlineData("0", "O")]
    [InlineData("1", "l")]
    [InlineData("1", "I")]
    [InlineData("-", "\u00a0\u2013\n")]
    public void A_fingerprint_is_accepted_as_it_was_heard_or_pasted(string printed, string typed) =>
        Assert.Null(Record.Exception(() => Fingerprint.Require("g", Printed, Printed.Replace(printed, typed, StringComparison.Ordinal))));

    [Theory]
    [InlineData("-7YMGA", "", 2, "has 40 characters")]
    [InlineData("V", "U", 2, "has the character 'U'")]
    [InlineData("YM", "YN", 1, "in group 3")]
    public void Only_a_well_formed_fingerprint_can_show_that_files_differ(string printed, string typed, int exitCode, string reason)
    {
        var problem = Assert.Throws<ProblemException>(() => Fingerprint.Require("g", Printed, Printed.Replace(printed, typed, StringComparison.Ordinal)));

        Assert.Contains(reason, problem.Message, StringComparison.Ordinal);
        Assert.Equal((exitCode, exitCode == 1), (problem.ExitCode, problem.Message.Contains("different files", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("{\n\u00a0 \"version\": 1}", "line 2 has a no-break space")]
    [InlineData("{\r\n\r\n\"signature\": \"ab\r\ncd\"}", "line 3 is wrapped")]
    [InlineData("{\u201cversion\u201d: 1}", "line 1 has the character U+201C")]
    [InlineData("> {}", "line 1 is quoted")]
    [InlineData("{\n\"version\" 1}", "line 2: ")]
    [InlineData("{\"version\": 1, \"member\": {}, \"identitySecret\": \"00\"}", "holds a private key")]
    public void A_member_genesis_or_epoch_file_says_what_went_wrong_in_the_mail(string text, string reason)
    {
        File.WriteAllText(_owners.Genesis, text);

        Assert.All<Func<string, object>>([Member.Load, Genesis.Load, NextEpoch.Load], load =>
            Assert.Contains(reason, Assert.Throws<ConfigurationProblemException>(() => load(_owners.Genesis)).Message, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Each_allowed_key_is_listed_once()
    {
        await _owners.CreateAsync("alpha");
        Owners.Edit(_owners.MemberFileOf("alpha"), json => json["note"] = "hello");

        Assert.Single((await _owners.AssembleAsync(["alpha"])).FailedWith(2).Split(", "), "host");
    }

    [Fact]
    public async Task Checking_a_second_chain_keeps_the_key_file_of_the_first_and_says_where()
    {
        await _owners.FoundAsync();
        var first = Genesis.Load(_owners.Genesis);
        (await _owners.CheckAsync("alpha")).Succeeded();
        File.Delete(_owners.Genesis);
        (await _owners.AssembleAsync(["alpha"])).Succeeded();

        var second = await _owners.CheckAsync("alpha");

        var kept = _owners.FileOf("alpha", $"replica-0.chain-{first.ChainId}.key");
        Assert.Contains($"is now {kept}", second.Error, StringComparison.Ordinal);
        ReplicaKeyFile.Load(kept, first).Dispose();
        ReplicaKeyFile.Load(_owners.FileOf("alpha", "replica-0.key"), Genesis.Load(_owners.Genesis)).Dispose();
        Assert.Empty((await _owners.CheckAsync("alpha")).Error);
    }
}
