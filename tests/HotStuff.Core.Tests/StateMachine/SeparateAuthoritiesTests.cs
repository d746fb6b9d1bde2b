using System.Text;
using HotStuff.Consensus;

namespace HotStuff.StateMachine.Tests;

/// <summary>Beta is hostile to alpha, on a chain of the key-value store. A signature is a digest of key and message.</summary>
[Trait("Run", "long")]
public sealed class SeparateAuthoritiesTests
{
    private const int Alpha = 1;
    private const int Beta = 2;
    private const int Gamma = 3;

    private static readonly byte[] Put = KeyValueCommand.Put("a"u8, "1"u8);

    private readonly KeyValueStore _store = new();
    private ProtocolLimits _limits = Formats.Default.Limits with
    {
        MaxSessions = 20,
        MaxResultBytes = 1024 * 1024,
        Authorities = AuthoritiesOf(Alpha, Beta),
    };

    private ClientTable _table;
    private long _height = 1;
    private ulong _sessions;

    public SeparateAuthoritiesTests() => _table = new ClientTable(_limits, NewAccess());

    [Theory]
    [InlineData(1, "the rights of api were revoked")]
    [InlineData(2, "")]
    [InlineData(Latest.Format, "")]
    public void An_administrator_revokes_only_the_grants_of_its_own_authority(int format, string alphaGets)
    {
        StartWith(format);
        var ofAlpha = Connect(Alpha, key: 10);
        var ofBeta = Connect(Beta, key: 10);

        Assert.Equal("", Send(Connect(Beta, key: 11), RightsCommand.Revoke(Key(10))));
        Restore();

        Assert.Equal("the rights of api were revoked", Send(ofBeta, Put));
        Assert.Equal(alphaGets, Send(ofAlpha, Put));
    }

    [Fact]
    public void Revocations_outlast_the_move_from_format_1_and_the_absence_of_their_authority()
    {
        StartWith(format: 1);
        var ofAlpha = Connect(Alpha, key: 10);
        var ofBeta = Connect(Beta, key: 12);
        var administrator = Connect(Beta, key: 11);
        Send(administrator, RightsCommand.Revoke(Key(10)));
        Enter(_limits with { TypedFormat = Latest.Format });
        Send(administrator, RightsCommand.Revoke(Key(12)));

        Enter(_limits with { Authorities = AuthoritiesOf(Alpha) });
        Restore();
        Enter(_limits with { Authorities = AuthoritiesOf(Alpha, Beta) });

        Assert.Equal("the rights of api were revoked", Send(ofAlpha, Put));
        Assert.Equal("the rights of api were revoked", Send(ofBeta, Put));
    }

    [Fact]
    [Trait("Run", "long")]
    public void An_authority_fills_only_its_own_list_of_revoked_keys()
    {
        var ofBeta = Connect(Beta);
        for (var first = 0; first < ClientAccess.MaxRevokedByAuthority; first += 1024)
            Execute(Batch(ofBeta, [.. Enumerable.Range(1000 + first, 1024).Select(key => RightsCommand.Revoke(Key(key)))]));

        Assert.StartsWith("the authority of api has revoked as many keys as it may", Send(ofBeta, RightsCommand.Revoke(Key(99))));
        Assert.Equal("", Send(ofBeta, RightsCommand.Revoke(Key(1000))));
        Assert.Equal("", Send(Connect(Alpha), RightsCommand.Revoke(Key(99))));
    }

    [Theory]
    [InlineData(1, "SessionExpired")]
    [InlineData(2, "")]
    [InlineData(Latest.Format, "")]
    public void A_flood_of_sessions_neither_evicts_nor_bars_those_of_another_authority(int format, string alphaGets)
    {
        StartWith(format);
        var open = Connect(Alpha);
        var starting = NewSession();

        for (var i = 0; i < 100; i++)
        {
            _height++;
            Connect(Beta);
            var forging = NewSession();
            Send(forging, Use(forging, Alpha, signer: 99));
        }

        Restore();

        Assert.Equal(20, _table.Sessions);
        Assert.Equal(alphaGets, Send(open, Put));
        Assert.Equal(alphaGets, Send(starting, Use(starting, Alpha)));
    }

    [Fact]
    public void No_batch_of_an_evicted_session_runs_again()
    {
        var session = NewSession();
        var use = Batch(session, Use(session, Alpha));
        Execute(use);
        var put = Batch(session, Put);
        Assert.Equal([""], Execute(put));

        for (var i = 0; i < 20; i++)
            Connect(Alpha);
        Restore();
        Enter(_limits with { MaxSessions = 30 });

        Assert.Equal(["SessionExpired"], Execute(use));
        Assert.Equal(["SessionExpired"], Execute(put));
    }

    [Fact]
    public void A_denied_session_cannot_be_replayed_after_its_authority_has_joined()
    {
        var session = NewSession();
        var batch = Batch(session, Use(session, Gamma), Put);
        Assert.Equal(RightsCommand.NoGrant, Execute(batch)[1]);
        Enter(_limits with { Authorities = AuthoritiesOf(Alpha, Beta, Gamma) });

        for (var i = 0; i < 20; i++)
            Send(NewSession(), Put);

        Assert.Equal(["SessionExpired", "SessionExpired"], Execute(batch));
    }

    [Fact]
    public void A_session_stays_with_its_authority()
    {
        var session = Connect(Alpha);
        _height++;

        Assert.Equal("the session already uses a grant of another authority", Send(session, Use(session, Beta)));
        Assert.Equal(["", ""], Execute(Batch(session, Use(session, Alpha), Use(session, Alpha))));
    }

    [Theory]
    [InlineData(1, RightsCommand.TooManyGrants)]
    [InlineData(2, "")]
    [InlineData(Latest.Format, "")]
    public void Forged_grants_do_not_use_up_a_block_for_others(int format, string alphaGets)
    {
        StartWith(format);
        var forging = NewSession();
        var honest = NewSession();

        var denials = Execute(Batch(forging, [.. Enumerable.Repeat(Use(forging, Alpha, signer: 99), 300)]));

        Assert.Equal(format == 1 ? 256 : 1, denials.Count(denial => denial != RightsCommand.TooManyGrants));
        Assert.Equal(alphaGets, Send(honest, Use(honest, Alpha)));
    }

    [Theory]
    [InlineData(1, "ResultForgotten")]
    [InlineData(2, "")]
    [InlineData(Latest.Format, "")]
    public void Long_results_do_not_displace_those_that_another_authority_needs_for_a_retry(int format, string alphaGets)
    {
        StartWith(format);
        var put = Batch(Connect(Alpha), KeyValueCommand.Put("long"u8, new byte[50_000]));
        Execute(put);
        var ofBeta = Connect(Beta);

        for (var i = 0; i < 50; i++)
            Send(ofBeta, KeyValueCommand.Get("long"u8));

        Assert.InRange(_table.KeptBytes, 900_000, 1024 * 1024);
        Assert.Equal([alphaGets], Execute(put));
    }

    [Fact]
    public void A_restored_table_evicts_the_same_sessions_and_results()
    {
        var random = new Random(1);
        _store.Apply(KeyValueCommand.Put("long"u8, new byte[50_000]), new System.Buffers.ArrayBufferWriter<byte>());
        var neverRestored = new ClientTable(_limits, NewAccess());
        var sessions = new List<ClientId>();

        for (var step = 1; step <= 1000; step++)
        {
            if (sessions.Count == 0 || random.Next(5) == 0)
                sessions.Add(NewSession());
            var session = sessions[^random.Next(1, Math.Min(sessions.Count, 25) + 1)];
            var batch = Batch(session, random.Next(3) == 0 ? Use(session, random.Next(1, 4)) : KeyValueCommand.Get("long"u8));
            Execute(batch);
            neverRestored.Execute(batch, _store, new Height(_height++));
            if (step % 100 != 0)
                continue;
            Assert.True(Make.Snapshot(neverRestored.Snapshot).AsSpan().SequenceEqual(Make.Snapshot(_table.Snapshot)), $"step {step}");
            Restore();
        }

        Assert.True(neverRestored.Counters.SessionsEvicted > 50);
    }

    [Fact]
    public void A_grant_has_the_id_of_its_owner_when_it_is_presented_after_an_epoch_change_and_after_a_restore()
    {
        var (old, adopted) = (Connect(Alpha), Connect(Beta));
        Enter(_limits with { Authorities = AuthoritiesOf(Alpha) });

        var id = Replace(Alpha, Beta);
        var presented = Connect(Beta);

        Assert.Equal((id, id), (_table.GrantOf(presented)!.Owner, _table.GrantOf(adopted)!.Owner));
        Restore();
        Assert.Equal((id, id), (_table.GrantOf(presented)!.Owner, _table.GrantOf(adopted)!.Owner));
        Assert.Equal("who gave api its rights is no authority of this epoch", Send(old, Put));
    }

    [Fact]
    public void A_new_key_has_its_own_revocations_and_a_share_that_strangers_cannot_evict()
    {
        Send(Connect(Alpha, key: 11), RightsCommand.Revoke(Key(10)));

        Replace(Alpha, Gamma);
        _height++;
        var session = Connect(Gamma, key: 10);
        for (var i = 0; i < 2 * _limits.MaxSessions; i++, _height++)
            Send(NewSession(), Put);

        Assert.Equal("", Send(session, RightsCommand.Revoke(Key(10))));
        Assert.Equal("the rights of api were revoked", Send(session, Put));
    }

    /// <summary>Returns the owner's id.</summary>
    private string Replace(int authority, int replacement)
    {
        var id = Convert.ToHexStringLower(Key(authority));
        var owner = new ListedOwner(id, "alpha", [id, Convert.ToHexStringLower(Key(replacement))], []);
        Enter(_limits with { Authorities = AuthoritiesOf(replacement), Owners = new([owner]) });
        return id;
    }

    private static byte[] Key(int number) => [.. new byte[BatchProof.KeySize - 4], .. BitConverter.GetBytes(number)];

    private static ClientAuthorities AuthoritiesOf(params int[] keys) => new(keys.Select(key => Convert.ToHexString(Key(key))));

    private static Signature Sign(ReadOnlySpan<byte> key, ReadOnlySpan<byte> statement) =>
        new((byte[])[.. Digest.Of([.. key, .. statement]).ToArray(), .. new byte[32]]);

    private static byte[] Use(ClientId session, int authority, int key = 10, int? signer = null)
    {
        var grant = ClientGrant.Create(
            Make.Chain, Key(authority), Key(key), "api", ClientRights.Read | ClientRights.Write | ClientRights.Administer, "",
            DateTimeOffset.UnixEpoch.AddYears(99), statement => Sign(Key(authority), statement));
        return RightsCommand.UseGrant(Make.Chain, session, grant, statement => Sign(Key(signer ?? key), statement));
    }

    private ClientAccess NewAccess() =>
        new(Make.Chain, (key, message, signature) => Sign(key, message).Bytes.Span.SequenceEqual(signature)) { Authorities = _limits.Authorities! };

    private void StartWith(int format)
    {
        _limits = _limits with { TypedFormat = format };
        _table = new ClientTable(_limits, NewAccess());
    }

    private void Enter(ProtocolLimits limits) => _table.Enter(_limits = limits, new Height(++_height));

    private void Restore()
    {
        var snapshot = Make.Snapshot(_table.Snapshot);
        var reader = new CanonicalReader(snapshot);
        _table = ClientTable.TryRead(ref reader, _limits, _limits.ClientWindow, new ClientTableCounters(), NewAccess())!;
        Assert.True(reader.AtEnd);
        Assert.True(snapshot.AsSpan().SequenceEqual(Make.Snapshot(_table.Snapshot)));
    }

    // The first 5 of the 16 bytes are the birth height.
    private ClientId NewSession() => new(((UInt128)(ulong)_height << 88) | ++_sessions);

    private ClientId Connect(int authority, int key = 10)
    {
        var session = NewSession();
        Assert.Equal("", Send(session, Use(session, authority, key)));
        return session;
    }

    private CommandBatch Batch(ClientId session, params ReadOnlyMemory<byte>[] commands) =>
        Formats.Default.CreateBatch(session, _table.HighestOf(session) + 1, [.. commands]);

    private string Send(ClientId session, byte[] command) => Execute(Batch(session, command))[0];

    /// <summary>For each command: empty if it ran, or else the denial or the status.</summary>
    private List<string> Execute(CommandBatch batch) =>
        Make.List(_table.Execute(batch, _store, new Height(_height))).ConvertAll(result => result.Status switch
        {
            CommandStatus.Executed => "",
            CommandStatus.Denied => Encoding.UTF8.GetString(result.Result.Span),
            var status => $"{status}",
        });
}
