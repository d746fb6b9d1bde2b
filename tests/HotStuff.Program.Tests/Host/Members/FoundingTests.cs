using System.Text.Json.Nodes;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Host.Tests.Members;

/// <summary>Owners found a chain from member files, and the assembler may be hostile.</summary>
public sealed class FoundingTests : IDisposable
{
    private const string Stranger = "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a";

    private static readonly Dictionary<string, Action<JsonNode>> Edits = new()
    {
        ["host"] = json => json["validators"]![1]!["host"] = "evil.example",
        ["port"] = json => json["validators"]![1]!["clientPort"] = 7,
        ["identity key"] = json => json["validators"]![1]!["identityKey"] = Stranger,
        ["share key"] = json => json["validators"]![1]!["shareKey"] = Stranger,
        ["authority"] = json => json["clients"]!["authorities"] = new JsonArray(Stranger),
        ["no authorities"] = json => json["clients"] = "open",
        ["signed host"] = json => (json["validators"]![1]!["host"], json["members"]![1]!["host"]) = ("evil.example", "evil.example"),
        ["signed name"] = json => json["members"]![1]!["name"] = "omega",
        ["signed authority"] = json => json["members"]![1]!["authority"] = Stranger,
        ["member less"] = json => json["members"]!.AsArray().RemoveAt(3),
        ["no members"] = json => json.AsObject().Remove("members"),
        ["unknown key"] = json => json["members"]![1]!["note"] = "trust me",
        ["no owners"] = json => json.AsObject().Remove("owners"),
        ["owner's id"] = json => json["owners"]![1]!["id"] = Stranger,
        ["owner's replica"] = json => (json["owners"]![0]!["replicas"]![0], json["owners"]![3]!["replicas"]![0]) = (3, 0),
        ["tiny blocks"] = json => json["limits"]!["maxCommandBytes"] = 0,
    };

    private readonly Owners _owners = new();

    public void Dispose() => _owners.Dispose();

    [Theory]
    [InlineData("ed25519")]
    [InlineData("bls-multi")]
    [Trait("Run", "long")]
    public async Task Each_owner_gets_the_key_of_its_own_replica_and_the_chain_has_only_the_owners_authorities(string signatures)
    {
        await _owners.FoundAsync(signatures);
        var genesis = Genesis.Load(_owners.Genesis);

        foreach (var (i, name) in Owners.Names.Index())
        {
            (await _owners.CheckAsync(name)).Succeeded();

            using var signer = ReplicaKeyFile.Load(_owners.FileOf(name, $"replica-{i}.key"), genesis);
            using var authority = ClientKey.Load(_owners.FileOf(name, "authority.key"));
            Assert.Equal($"{name}.example", genesis.Validators[signer.Replica.Index].Address.Host);
            Assert.True(genesis.Limits.Authorities!.Contains(authority.PublicKey.Span));
        }

        Assert.Equal((signatures, 4), (genesis.Signatures, genesis.Limits.Authorities!.Keys.Length));
        Assert.DoesNotContain("secret", await File.ReadAllTextAsync(_owners.Genesis), StringComparison.OrdinalIgnoreCase);
    }

    [Theory]
    [InlineData("host", "the host of r1 is not the one that beta signed")]
    [InlineData("port", "the set of ports of r1 is not the one that beta signed")]
    [InlineData("identity key", "the identity key of r1 is not the one that beta signed")]
    [InlineData("share key", "the share key of r1 is not the one that beta signed")]
    [InlineData("authority", "the authority of alpha is not among the chain's authorities")]
    [InlineData("no authorities", "the authority of alpha is not among the chain's authorities")]
    [InlineData("signed host", "members[1].signature is invalid")]
    [InlineData("signed name", "members[1].signature is invalid")]
    [InlineData("signed authority", "members[1].signature is invalid")]
    [InlineData("member less", "4 replicas, but 3 member files")]
    [InlineData("no members", "contains no member files")]
    [InlineData("unknown key", "members[1].note is not a known key")]
    [InlineData("no owners", "the list of owners does not match")]
    [InlineData("owner's id", "the list of owners does not match")]
    [InlineData("owner's replica", "does not give alpha its own replica")]
    [InlineData("tiny blocks", "the chain could never be changed")]
    [Trait("Run", "long"), Trait("Stage", "manual")]
    public async Task Every_owner_rejects_a_genesis_file_that_the_assembler_has_changed(string edit, string problem)
    {
        await _owners.FoundAsync();

        Owners.Edit(_owners.Genesis, Edits[edit]);

        Assert.Contains(problem, (await _owners.CheckAsync("alpha")).FailedWith(2), StringComparison.Ordinal);
        Assert.False(File.Exists(_owners.FileOf("alpha", "replica-0.key")));
    }

    [Fact]
    public async Task An_owner_notices_an_impostor_with_its_name_and_host()
    {
        await _owners.FoundAsync();
        using var others = new Owners();
        await others.CreateAsync("beta");

        Assert.Contains("no replica has the key of beta", (await others.CheckAsync("beta", _owners.Genesis)).FailedWith(2), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_owner_cannot_claim_an_authority_whose_secret_it_lacks()
    {
        await _owners.CreateAsync("alpha", null, "--authority");

        Owners.Edit(_owners.MemberFileOf("alpha"), json => json["authoritySignature"] = json["signature"]!.DeepClone());

        Assert.Contains("authoritySignature is invalid", (await _owners.AssembleAsync(["alpha"])).FailedWith(2), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_key_for_multi_signatures_needs_its_own_proof_of_possession()
    {
        await _owners.FoundAsync("bls-multi");
        var (alpha, beta) = (Member.Load(_owners.MemberFileOf("alpha")), Member.Load(_owners.MemberFileOf("beta")));
        var rogue = Member.Sign("rogue", "bls-multi", alpha.Address, new byte[32], alpha.ShareKey[..192] + beta.ShareKey[192..], null);
        await File.WriteAllTextAsync(_owners.MemberFileOf("beta"), rogue.Encode().ToJsonString());

        var problem = Assert.Throws<ConfigurationProblemException>(() => Member.Load(_owners.MemberFileOf("beta")));

        Assert.Contains("proof of possession", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_fingerprint_covers_terms_and_hosts_but_not_the_order_of_the_files_or_white_space()
    {
        await _owners.FoundAsync();
        var first = ChainOffer.Load(_owners.Genesis);
        Owners.Edit(_owners.Genesis, _ => { });
        var beta = MemberKey.Load(_owners.FileOf("beta", "member.key"));
        using var authority = ClientKey.Load(_owners.FileOf("beta", "authority.key"));
        var address = beta.Member.Address with { Host = "other.example" };
        var moved = Member.Sign("beta", "ed25519", address, beta.IdentitySecret, beta.Member.ShareKey, authority);
        var withMoved = Assemble(first.Founders.Where(member => member.Name != "beta").Append(moved), first.Terms.Limits);

        Assert.Matches("^([0-9A-Z]{5}-){8}[0-9A-Z]{5}$", first.Fingerprint);
        Assert.Equal(first.Fingerprint, ChainOffer.Load(_owners.Genesis).Fingerprint);
        Assert.Equal(first.Fingerprint, Assemble(first.Founders.Reverse(), first.Terms.Limits).Fingerprint);
        Assert.NotEqual(first.Fingerprint, Assemble(first.Founders, first.Terms.Limits with { MaxSessions = 7 }).Fingerprint);
        Assert.Equal(first.Terms.ChainId, withMoved.Terms.ChainId);
        Assert.NotEqual(first.Fingerprint, withMoved.Fingerprint);

        ChainOffer Assemble(IEnumerable<Member> members, ProtocolLimits limits) =>
            ChainOffer.Assemble("test", members, "ledger", first.Terms.Protocol, first.Terms.Leaders, limits);
    }

    // The expected value is the start of SHA-256("abc") in Crockford's base 32.
    [Fact]
    public void A_fingerprint_is_the_first_225_bits_of_a_digest() =>
        Assert.Equal("Q9W1D-FWF07-7YMGA-183F5-VBH24-ER06R-D3JRB-QN75M-23ZP3", Fingerprint.Of("abc"u8));

    [Fact]
    public async Task The_terms_name_each_owner_and_warn_of_an_authority_that_has_none()
    {
        await _owners.FoundAsync();
        Owners.Edit(_owners.Genesis, json => json["clients"]!["authorities"]!.AsArray().Add(Stranger));
        var offer = ChainOffer.Load(_owners.Genesis);

        var lines = new OfferText(offer, offer.Founders[1], new ReplicaId(1)).Lines().ToList();

        Assert.Contains("  r0 owner: alpha", lines);
        Assert.Contains($"  authority: {offer.Founders[1].Authority}, of beta (you)", lines);
        Assert.Contains(Stranger, Assert.Single(lines, line => line.StartsWith("warning: ", StringComparison.Ordinal)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("add --open", "beta.example")]
    [InlineData("the same --signatures", "beta.example", "--signatures", "bls-multi")]
    [InlineData("already used by validators[0]", "ALPHA.example", "--authority")]
    [InlineData("the host of beta is 127.0.0.1", "127.0.0.1", "--authority")]
    public async Task Members_that_do_not_fit_together_get_no_genesis_file(string problem, string host, params string[] options)
    {
        await _owners.CreateAsync("alpha");
        await _owners.CreateAsync("beta", host, options);

        Assert.Contains(problem, (await _owners.AssembleAsync(["alpha", "beta"])).FailedWith(2), StringComparison.Ordinal);
        Assert.False(File.Exists(_owners.Genesis));
    }

    [Theory]
    [InlineData("NAME is", "b\u0435ta", "b.example")]
    [InlineData("NAME is", "../beta", "b.example")]
    [InlineData("--host is", "beta", "b\u0435ta.example")]
    [InlineData("--host is", "beta", "0.0.0.0")]
    public async Task A_name_or_host_that_could_mislead_is_refused(string problem, string name, string host)
    {
        var result = await InProcess.RunAsync("member", "create", name, "--host", host, "--out", _owners.FileOf("x", ""));

        Assert.Contains(problem, result.FailedWith(2), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_second_assembly_replaces_the_key_file_but_no_command_overwrites_a_secret()
    {
        await _owners.FoundAsync();
        (await _owners.CheckAsync("alpha")).Succeeded();
        File.Delete(_owners.Genesis);
        (await _owners.AssembleAsync(Owners.Names, "--sessions", "7")).Succeeded();
        var foreign = _owners.FileOf("beta", "replica-1.key");
        ReplicaKeyFile.Save(foreign, KeyGenerator.Create("other", 4).Keys[1]);
        var before = await File.ReadAllTextAsync(foreign);

        (await _owners.CheckAsync("alpha")).Succeeded();
        (await _owners.CheckAsync("beta")).FailedWith(2);
        (await InProcess.RunAsync("member", "create", "beta2", "--host", "b", "--out", _owners.FileOf("beta", ""))).FailedWith(2);

        ReplicaKeyFile.Load(_owners.FileOf("alpha", "replica-0.key"), Genesis.Load(_owners.Genesis)).Dispose();
        Assert.Equal(before, await File.ReadAllTextAsync(foreign));
    }

    [Fact]
    public async Task A_review_names_the_owners_when_a_draft_removes_the_replica_of_one_and_the_authority_of_another()
    {
        await _owners.FoundAsync();
        var genesis = Genesis.Load(_owners.Genesis);
        var current = EpochConfiguration.Of(genesis);
        var withoutAlpha = new MemberDraft([], [Member.Load(_owners.MemberFileOf("alpha"))]).AddTo(current.Limits, current);
        var next = NextEpoch.Draft(current, [.. current.Validators.Where(validator => validator.Replica.Index != 2)], limits: withoutAlpha);

        var review = EpochReview.Changes(current.Terms, next.Configuration.Terms, genesis.Founders);

        Assert.Contains("warning: alpha loses its authority, although its replica r0 stays", review);
        Assert.Contains("warning: delta loses its replica r2, but keeps its authority", review);
    }

    [Fact]
    public async Task A_member_cannot_leave_with_a_decoy_for_its_authority()
    {
        await _owners.FoundAsync();
        await _owners.CreateAsync("decoy", null, "--authority");
        var leaving = new MemberDraft([], [Member.Load(_owners.MemberFileOf("decoy"))]);
        var current = EpochConfiguration.Of(Genesis.Load(_owners.Genesis));

        var problem = Assert.Throws<ProblemException>(() => leaving.AddTo(current.Limits, current));

        Assert.Contains("the chain lacks the authority", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_member_file_keeps_the_id_and_the_first_file_still_removes_the_owner()
    {
        await _owners.FoundAsync();
        using var renewed = new Owners();
        await renewed.CreateAsync("beta", "new.example", "--authority");
        var (first, second) = (Member.Load(_owners.MemberFileOf("beta")), Member.Load(renewed.MemberFileOf("beta")));

        var replaced = Draft(EpochConfiguration.Of(Genesis.Load(_owners.Genesis)), new MemberDraft([second], [first]));
        replaced.Save(renewed.FileOf("beta", "epoch-1.json"));
        (await renewed.CheckAsync("beta", renewed.FileOf("beta", "epoch-1.json"))).Succeeded();
        Assert.Contains(
            $"warning: you become an existing owner, with its data; continue only if its key {first.Authority} is or was yours",
            new OfferText(ChainOffer.Load(renewed.FileOf("beta", "epoch-1.json")), second, new(4)).Lines());
        var removed = Draft(replaced, new MemberDraft([], [first]));

        Assert.Equal(first.Authority, replaced.Limits.Owners.IdOf(second.Authority!));
        Assert.Contains("warning: beta loses its authority and its replica r4", EpochReview.Changes(replaced.Terms, removed.Terms));

        static EpochConfiguration Draft(EpochConfiguration current, MemberDraft draft) => NextEpoch.DraftWithObservers(
            current, [], draft.AddTo(new ValidatorChanges(), current).Make(current).Keys!.Validators,
            limits: draft.AddTo(current.Limits, current), owners: draft.AddTo(new OwnerChanges())).Configuration;
    }

    [Fact]
    public async Task A_draft_that_vouches_for_an_owner_is_signed_only_by_an_operator_who_names_that_owner()
    {
        await _owners.FoundAsync();
        (await _owners.CheckAsync("beta")).Succeeded();
        var file = _owners.FileOf("beta", "epoch-1.json");
        var draft = NextEpoch.DraftWithObservers(
            EpochConfiguration.Of(Genesis.Load(_owners.Genesis)), [], owners: new() { Authorities = [("alpha", Stranger)], VouchedFor = ["alpha"] });
        draft.Save(file);
        string[] approve = ["epoch", "approve", file, "--key", _owners.FileOf("beta", "replica-1.key"), "--yes", "--digest", $"{draft.Digest}"];

        Assert.Equal(1, (await InProcess.RunAsync(approve)).ExitCode);
        Assert.Empty(NextEpoch.Load(file).Approvals);
        (await InProcess.RunAsync([.. approve, "--vouch-for", "alpha"])).Succeeded();
        Assert.Single(NextEpoch.Load(file).Approvals);
    }

    [Fact]
    public async Task A_draft_admits_and_removes_an_owner_together_with_its_authority()
    {
        await _owners.FoundAsync();
        await _owners.CreateAsync("omega", null, "--authority");
        var (omega, beta) = (Member.Load(_owners.MemberFileOf("omega")), Member.Load(_owners.MemberFileOf("beta")));
        var current = EpochConfiguration.Of(Genesis.Load(_owners.Genesis));
        var owners = new MemberDraft([omega], [beta]);
        var file = _owners.FileOf("omega", "epoch-1.json");

        var drafted = owners.AddTo(new ValidatorChanges(), current).Make(current);
        NextEpoch.DraftWithObservers(
            current, [], drafted.Keys!.Validators, limits: owners.AddTo(current.Limits, current), owners: owners.AddTo(new OwnerChanges())).Save(file);
        (await _owners.CheckAsync("omega", file)).Succeeded();

        var next = NextEpoch.Load(file).Configuration;
        Assert.Empty(drafted.Keys.Keys);
        Assert.Equal([0, 2, 3, 4], next.Committee.Validators.Select(replica => replica.Index));
        Assert.Contains(omega.Authority!, next.Limits.Authorities!.Keys);
        Assert.DoesNotContain(beta.Authority!, next.Limits.Authorities.Keys);
        ReplicaKeyFile.Load(_owners.FileOf("omega", "replica-4.key"), next).Dispose();
        Owners.Edit(file, json => json["validators"]![3]!["host"] = "evil.example");
        Assert.Contains("the host of r4 is not", (await _owners.CheckAsync("omega", file)).FailedWith(2), StringComparison.Ordinal);
    }
}
