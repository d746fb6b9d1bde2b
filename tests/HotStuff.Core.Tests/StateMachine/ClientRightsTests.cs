using System.Buffers;
using System.Text;
using HotStuff.Consensus;

namespace HotStuff.StateMachine.Tests;

/// <summary>Client rights on a chain that has authorities. These tests use a digest of key and message as the signature.</summary>
public class ClientRightsTests
{
    private static readonly byte[] Authority = Key(1);
    private static readonly byte[] OtherAuthority = Key(2);
    private static readonly byte[] Alice = Key(10);
    private static readonly byte[] Bob = Key(11);
    private protected static readonly DateTimeOffset Now = new(2026, 6, 1, 12, 0, 0, TimeSpan.Zero);

    private readonly ReplicatedState _state;
    private long _sequence;

    public ClientRightsTests()
        : this(Formats.Default.Limits)
    {
    }

    private protected ClientRightsTests(ProtocolLimits limits)
    {
        Limits = limits with { Authorities = new ClientAuthorities([Convert.ToHexString(Authority)]) };
        _state = StateUnder(Limits);
    }

    private protected ProtocolLimits Limits { get; }

    [Fact]
    public void Without_a_grant_a_client_can_do_nothing()
    {
        Assert.Equal("the session uses no grant: give the client its key and grant", Denial(Put("a")));
        Assert.Equal("the session uses no grant: give the client its key and grant", QueryDenial(KeyValueCommand.Get("a"u8)));
        Assert.Equal("the session uses no grant: give the client its key and grant", _state.WhyNotProve(Make.Client(1)));
    }

    [Fact]
    public void With_a_grant_a_client_has_the_granted_rights()
    {
        Assert.Null(Denial(Use(Grant(ClientRights.Read | ClientRights.Write))));
        Assert.Null(Denial(Put("a")));
        Assert.Null(QueryDenial(KeyValueCommand.Get("a"u8)));
        Assert.Null(_state.WhyNotProve(Make.Client(1)));
        Assert.Equal("alice may not revoke rights", Denial(RightsCommand.Revoke(Bob)));
    }

    [Fact]
    public void Read_rights_do_not_allow_writes_and_write_rights_do_not_allow_reads()
    {
        Assert.Null(Denial(Use(Grant(ClientRights.Read))));
        Assert.Equal("alice may not write", Denial(Put("a")));
        Assert.Null(Denial(KeyValueCommand.Get("a"u8)));
        Assert.Null(Denial(Use(Grant(ClientRights.Write))));
        Assert.Null(Denial(Put("a")));
        Assert.Equal("alice may not read", Denial(KeyValueCommand.Get("a"u8)));
        Assert.Equal("alice may not read", Denial(KeyValueCommand.Increment("a"u8, 1)));
        Assert.Equal("alice may not read", _state.WhyNotProve(Make.Client(1)));
    }

    [Fact]
    public void A_scope_restricts_every_operation_to_a_key_prefix()
    {
        Assert.Null(Denial(Use(Grant(ClientRights.Read | ClientRights.Write, scope: "orders/"))));
        byte[][] within =
        [
            Put("orders/1"), KeyValueCommand.Get("orders/1"u8),
            KeyValueCommand.Delete("orders/1"u8), KeyValueCommand.Increment("orders/n"u8, 1),
            KeyValueCommand.CompareAndSwap("orders/1"u8, "a"u8, "b"u8), KeyValueCommand.PutIfAbsent("orders/1"u8, "a"u8),
            KeyValueCommand.ScanPrefix("orders/"u8, 10), KeyValueCommand.ScanPrefix("orders/2026"u8, 10), KeyValueCommand.Noop([1, 2]), [],
        ];
        byte[][] beyond =
        [
            Put("order"), Put("people/1"), KeyValueCommand.Get("people/1"u8),
            KeyValueCommand.Delete("people/1"u8), KeyValueCommand.Increment("n"u8, 1),
            KeyValueCommand.CompareAndSwap("people/1"u8, "a"u8, "b"u8), KeyValueCommand.PutIfAbsent("people/1"u8, "a"u8),
            KeyValueCommand.ScanPrefix(""u8, 10), KeyValueCommand.ScanPrefix("order"u8, 10), KeyValueCommand.Scan("orders/"u8, ""u8, 10),
            KeyValueCommand.Scan("orders/"u8, "p"u8, 10), [(byte)KeyValueOperation.Scan], [99, 1],
        ];

        Assert.All(within, command => Assert.Null(Denial(command)));
        Assert.All(beyond, command => Assert.Equal("alice may use keys that begin with \"orders/\" and no others", Denial(command)));
        Assert.Equal("a proof may show other keys than those that begin with \"orders/\"", _state.WhyNotProve(Make.Client(1)));
    }

    [Fact]
    public void A_grant_expires_by_block_time()
    {
        Assert.Null(Denial(Use(Grant(ClientRights.Write, expiry: Now.AddHours(1)))));
        Assert.Null(Denial(Put("a"), Now.AddHours(1)));
        Assert.Equal("the rights of alice ended on 2026-06-01 13:00 UTC", Denial(Put("a"), Now.AddHours(1).AddSeconds(1)));
    }

    [Fact]
    public void For_queries_a_grant_also_expires_by_the_clock_of_the_replica()
    {
        const string Ended = "the rights of alice ended on 2026-06-01 13:00 UTC";
        var clock = new ManualTime(Now);
        var state = StateUnder(Limits, clock);
        state.Execute(At(Now, Make.Batch(1, 1, Use(Grant(ClientRights.Read, expiry: Now.AddHours(1))))));
        Assert.Null(state.Query(Make.Client(1), KeyValueCommand.Get("a"u8), new ArrayBufferWriter<byte>()));
        Assert.Null(state.WhyNotProve(Make.Client(1)));

        clock.Advance(TimeSpan.FromHours(2));

        Assert.Equal(Ended, state.Query(Make.Client(1), KeyValueCommand.Get("a"u8), new ArrayBufferWriter<byte>()));
        Assert.Equal(Ended, state.WhyNotProve(Make.Client(1)));
    }

    [Fact]
    public void A_grant_is_useless_without_its_key_or_a_valid_authority()
    {
        var grant = Grant(ClientRights.Write);
        Assert.Equal(
            "the session does not show that it has the key of alice",
            Denial(RightsCommand.UseGrant(Make.Chain, Make.Client(1), grant, statement => Sign(Bob, statement))));
        Assert.Equal(
            "the session does not show that it has the key of alice",
            Denial(RightsCommand.UseGrant(Make.Chain, Make.Client(2), grant, statement => Sign(Alice, statement))));
        Assert.Equal(
            "who gave alice its rights is no authority of this epoch",
            Denial(Use(Grant(ClientRights.Write, authority: OtherAuthority))));
        Assert.Equal(
            "the grant is not signed by the authority that it names, for this chain",
            Denial(Use(ClientGrant.Create(
                Make.Chain, Authority, Alice, "alice", ClientRights.Write, "", Now.AddDays(1),
                statement => Sign(OtherAuthority, statement)))));
        Assert.Equal("this is no grant", Denial([.. Use(grant), 0]));
        Assert.Equal("this is no grant", Denial(Use(grant)[..50]));
        Assert.NotNull(Denial(Put("a")));
    }

    [Fact]
    public void An_administrator_revokes_rights_permanently()
    {
        Assert.Null(Denial(Use(Grant(ClientRights.Administer, key: Bob, name: "bob"), Bob, session: 2), session: 2));
        var alice = Use(Grant(ClientRights.Write));
        Assert.Null(Denial(alice));
        Assert.Null(Denial(RightsCommand.Revoke(Alice), session: 2));
        Assert.Equal("the rights of alice were revoked", Denial(Put("a")));
        Assert.Equal("the rights of alice were revoked", Denial(alice));
    }

    [Fact]
    public void A_denied_command_does_not_run_later_when_it_comes_again()
    {
        var batch = Make.Batch(1, 1, Put("a"));
        Assert.Equal(CommandStatus.Denied, Make.List(_state.Execute(At(Now, batch))[0])[0].Status);
        _sequence = 1;
        Assert.Null(Denial(Use(Grant(ClientRights.Write))));
        Assert.Equal(CommandStatus.Denied, Make.List(_state.Execute(At(Now, batch))[0])[0].Status);
        Assert.Equal(CommandStatus.Denied, Make.List(_state.FindResults(batch)!)[0].Status);
    }

    [Fact]
    public void Rights_and_revocations_are_in_the_snapshot()
    {
        Assert.Null(Denial(Use(Grant(ClientRights.Administer, key: Bob, name: "bob"), Bob, session: 2), session: 2));
        Assert.Null(Denial(RightsCommand.Revoke(Key(77)), session: 2));
        Assert.Null(Denial(Use(Grant(ClientRights.Write))));
        _state.MarkSnapshot();
        var snapshot = Make.Snapshot(_state.Snapshot);
        var other = StateUnder(Limits);
        other.Restore(snapshot, Make.Chain);

        Assert.Equal(_state.Digest(), other.Digest());
        Assert.Equal(snapshot, Make.Snapshot(other.Snapshot));
        var block = At(
            Now,
            Make.Batch(1, ++_sequence, Put("a")),
            Make.Batch(2, ++_sequence, Use(Grant(ClientRights.Read, key: Key(77), name: "eve"), Key(77), 2)));
        Assert.Equal(
            ["", "the rights of eve were revoked"],
            other.Execute(block).Select(results => Encoding.UTF8.GetString(Make.List(results)[0].Result.Span).Trim('\0')));
        Assert.Throws<InvalidDataException>(() => StateUnder(Limits with { Authorities = null }).Restore(snapshot, Make.Chain));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(Latest.Format)]
    public void A_query_gets_the_grant_of_its_session(int format)
    {
        var machine = new NamingMachine();
        var state = new ReplicatedState(machine, Limits with { TypedFormat = format }, Make.Chain, Verify);
        state.Execute(At(Now, Make.Batch(1, 1, Use(Grant(ClientRights.Read)))));

        state.Query(Make.Client(1), [], new ArrayBufferWriter<byte>());

        Assert.Equal((Convert.ToHexStringLower(Authority), format >= 2), (machine.Last.Grant?.Owner, machine.Last.SeparatesAuthorities));
    }

    [Fact]
    public void Bytes_that_are_no_grant_are_refused()
    {
        var grant = Grant(ClientRights.Write, scope: "orders/").Encoded.ToArray();
        Assert.NotNull(ClientGrant.TryDecode(grant));
        for (var length = 0; length < grant.Length; length++)
            Assert.Null(ClientGrant.TryDecode(grant.AsMemory(0, length)));
        Assert.Null(ClientGrant.TryDecode((byte[])[.. grant, 0]));
        Assert.Null(ClientGrant.TryDecode((byte[])[2, .. grant[1..]]));
    }

    [Fact]
    public void The_check_before_ordering_denies_what_execution_denies_in_the_same_words()
    {
        var forged = ClientGrant.Create(Make.Chain, Authority, Alice, "alice", ClientRights.Write, "", Now, bytes => Sign(Bob, bytes));
        AssertDenied(Put("a"), isFinal: false);
        AssertDenied(Use(forged));
        AssertDenied(Use(Grant(ClientRights.Write, expiry: Now.AddDays(-1))));
        AssertDenied(Use(Grant(ClientRights.Write, authority: OtherAuthority)));
        AssertDenied(Use(Grant(ClientRights.Write), key: Bob));
        AssertDenied(Use(Grant(ClientRights.Write), session: 2));
        AssertDenied([.. Use(Grant(ClientRights.Write)), 0]);
        Assert.Null(Denial(Use(Grant(ClientRights.Read))));
        AssertDenied(Put("a"), isFinal: false);
        AssertDenied(RightsCommand.Revoke(Bob), isFinal: false);
        Assert.Null(Denial(Use(Grant(ClientRights.Write | ClientRights.Administer))));
        Assert.Null(Denial(RightsCommand.Revoke(Alice)));
        AssertDenied(Put("a"));

        void AssertDenied(byte[] command, bool isFinal = true)
        {
            var verdict = Check(command);
            Assert.Equal((RightsOutcome.Denied, Denial(command), isFinal), (verdict.Outcome, verdict.Reason, verdict.IsFinal));
        }
    }

    [Fact]
    public void Presenting_a_grant_admits_only_its_rights_and_the_check_stores_nothing()
    {
        var reader = Use(Grant(ClientRights.Read));

        Assert.Equal(RightsOutcome.Allowed, Check(reader, reader, KeyValueCommand.Get("a"u8)).Outcome);
        Assert.Equal(RightsOutcome.Allowed, Check(Use(Grant(ClientRights.Write)), Put("a")).Outcome);
        Assert.Equal(RightsOutcome.PartlyDenied, Check(reader, Put("a")).Outcome);
        Assert.Equal(RightsOutcome.PartlyDenied, Check(reader, [.. reader, .. reader]).Outcome);
        Assert.Equal(RightsOutcome.Denied, Check(KeyValueCommand.Get("a"u8)).Outcome);
        Assert.Equal(0, _state.Sessions);
    }

    [Fact]
    public void A_session_whose_grant_has_expired_may_only_present_a_new_one()
    {
        Assert.Null(Denial(Use(Grant(ClientRights.Write))));
        Assert.Equal(RightsOutcome.MayWrite, Check(Put("a")).Outcome);

        _state.Execute(At(Now.AddDays(2)));

        Assert.Equal(RightsOutcome.Denied, Check(Put("a")).Outcome);
        Assert.Equal(RightsOutcome.Denied, Check(Use(Grant(ClientRights.Write))).Outcome);
        Assert.Equal(RightsOutcome.Allowed, Check(Use(Grant(ClientRights.Write, expiry: Now.AddDays(3))), Put("a")).Outcome);
    }

    [Fact]
    public void The_history_quota_counts_each_batch_of_a_valid_grant_once_and_survives_a_snapshot()
    {
        var limits = Limits with { HistoryQuota = 1 << 20 };
        var (state, grant) = (StateUnder(limits), Grant(ClientRights.Administer));
        var (first, denied, second) = (Make.Batch(1, 1, Use(grant)), Make.Batch(1, 2, Put("a")), Make.Batch(2, 1, Use(grant, session: 2)));
        CommandBatch[] free =
        [
            denied, Make.Batch(1, 1_000_000, Put("a")), Make.Batch(3, 1, Put("a")),
            Make.Batch(1, 3, RightsCommand.Revoke(Alice)), Make.Batch(2, 2, Put("a")),
        ];

        state.Execute(At(Now, [first, denied, second, .. free]));
        var (snapshot, restored) = (new ArrayBufferWriter<byte>(), StateUnder(limits));
        state.Snapshot(snapshot);
        restored.Restore(snapshot.WrittenSpan, Make.Chain);

        Assert.Equal([0, 1, 2], Enumerable.Range(0, 8).Where(batch => state.HistoryPayerOf(batch) == grant.Owner));
        Assert.Equal(
            first.Encoded.Length + denied.Encoded.Length + second.Encoded.Length + (3 * CommandLedger.BlockOverhead / 8),
            restored.CommandLedger!.UsedBy(grant.Owner, Now));
        Assert.Equal(state.Digest(), restored.Digest());
    }

    private RightsVerdict Check(params byte[][] commands) => _state.CheckRights(Make.Batch(1, _sequence + 1, commands))!;

    private protected static ReplicatedState StateUnder(ProtocolLimits limits, TimeProvider? clock = null) =>
        new(new KeyValueStore(), limits, Make.Chain, Verify) { Clock = clock };

    private static byte[] Put(string key) => KeyValueCommand.Put(Encoding.UTF8.GetBytes(key), "1"u8);

    private static byte[] Key(byte number) => [.. Enumerable.Repeat(number, BatchProof.KeySize)];

    private static Signature Sign(byte[] key, ReadOnlySpan<byte> statement)
    {
        var digest = Digest.Of([.. key, .. statement]).ToArray();
        return new Signature((byte[])[.. digest, .. digest]);
    }

    private static bool Verify(ReadOnlySpan<byte> key, ReadOnlySpan<byte> message, ReadOnlySpan<byte> signature) =>
        Sign(key.ToArray(), message).Bytes.Span.SequenceEqual(signature);

    private protected static ClientGrant Grant(
        ClientRights rights, string scope = "", DateTimeOffset? expiry = null,
        byte[]? authority = null, byte[]? key = null, string name = "alice") =>
        ClientGrant.Create(
            Make.Chain, authority ?? Authority, key ?? Alice, name, rights, scope, expiry ?? Now.AddDays(1),
            statement => Sign(authority ?? Authority, statement));

    private protected static byte[] Use(ClientGrant grant, byte[]? key = null, int session = 1) =>
        RightsCommand.UseGrant(Make.Chain, Make.Client(session), grant, statement => Sign(key ?? Alice, statement));

    private string? Denial(byte[] command, DateTimeOffset? time = null, int session = 1)
    {
        var result = Make.List(_state.Execute(At(time ?? Now, Make.Batch(session, ++_sequence, command)))[0])[0];
        return result.Status == CommandStatus.Denied ? Encoding.UTF8.GetString(result.Result.Span) : null;
    }

    private string? QueryDenial(byte[] query) => _state.Query(Make.Client(1), query, new ArrayBufferWriter<byte>());

    private protected Block At(DateTimeOffset time, params CommandBatch[] batches)
    {
        var height = _state.Height.Number + 1;
        return Formats.Default.CreateBlock(
            Make.Chain, Epoch.Genesis, new View(height), new Height(height),
            new ReplicaId(0), Block.GenesisCertificate(Make.Chain), batches, time: time);
    }

    private sealed class NamingMachine : IStateMachine
    {
        public QueryContext Last { get; private set; }

        public void Query(in QueryContext context, ReadOnlySpan<byte> query, IBufferWriter<byte> result) => Last = context;

        public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => throw new NotSupportedException();

        public void Snapshot(IBufferWriter<byte> destination) => throw new NotSupportedException();

        public void Restore(ReadOnlySpan<byte> snapshot) => throw new NotSupportedException();
    }
}
