using System.Reflection;
using System.Runtime.CompilerServices;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Typed.Tests.Members;

namespace HotStuff.Typed.Tests;

/// <summary>Calls every public asynchronous method of the clients for a caller that never runs a continuation.</summary>
public sealed class CallerContextTests : IDisposable
{
    private static readonly byte[] Bytes = [0xff];

    // The client awaits more for a token that can be canceled.
    private readonly CancellationTokenSource _cancellation = new();
    private readonly TemporaryDirectory _directory = new();
    private readonly List<(Type Type, string Call)> _called = [];
    private CallerKind _kind;

    private CancellationToken Token => _cancellation.Token;

    public void Dispose()
    {
        _cancellation.Dispose();
        _directory.Dispose();
    }

    [Theory]
    [InlineData(CallerKind.Scheduler)]
    [InlineData(CallerKind.Context)]
    [Trait("Run", "long")]
    public async Task Every_call_completes_without_its_caller(CallerKind kind)
    {
        _kind = kind;
        await using var cluster = await TestCluster.CreateAsync<Accounts>(
            new() { Replicas = 1, Chain = ChainOptions.Default, Authorities = ["alpha"] });
        var genesis = Genesis.Load(cluster.GenesisFile);
        var key = ClientKey.Create(_directory.File("key"));
        using var credentials = new ClientCredentials(
            key, TestAuthorities.Grant(genesis.ChainId, "alpha", key.PublicKey.Span, "a", TestAuthorities.ReadAndWrite, "", expiry: null));
        var options = new ClientOptions { Genesis = genesis, Credentials = credentials, MaxOutstanding = 1 };

        await CallStaticMethodsAsync(options, cluster.GenesisFile);
        await CallTypedMethodsAsync(new TypedClient(cluster.As("alpha")));
        await CallClientMethodsAsync(await StoppedCaller.Start(kind, () => HotStuffClient.ConnectAsync(options, Token)));
        await CallClientMethodsAsync(new ReconnectingClient(options));
        await CallClientMethodsAsync(new InMemoryClient(new KeyValueStore()));
        await DisposeSynchronouslyAsync(new ReconnectingClient(options));

        Assert.All(PublicAsyncMethods().GroupBy(method => (Type: method.DeclaringType, method.Name)), overloads => Assert.True(
            _called.Count(one => one.Type == overloads.Key.Type && one.Call.Contains($".{overloads.Key.Name}(", StringComparison.Ordinal))
                >= overloads.Count(),
            $"add a call of each overload of {overloads.Key} to this test"));
    }

    private static IEnumerable<MethodInfo> PublicAsyncMethods() => new[] { typeof(HotStuffClient), typeof(TypedClient) }
        .SelectMany(type => type.Assembly.ExportedTypes).Where(type => !type.IsInterface)
        .SelectMany(type => type.GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly))
        .Where(method => method.Name.EndsWith("Async", StringComparison.Ordinal));

    private async Task CallStaticMethodsAsync(ClientOptions options, string genesisFile)
    {
        var (type, timeout) = (typeof(HotStuffClient), Eventually.Deadline);
        Task<HotStuffClient> connecting = null!;
        await CallAsync(type, () => connecting = HotStuffClient.ConnectAsync(genesisFile, Token));
        await (await connecting).DisposeAsync();
        await CallAsync(type, () => connecting = HotStuffClient.ConnectAsync(options, Token));
        await (await connecting).DisposeAsync();
        await CallAsync(type, () => HotStuffClient.AskStatusAsync(options.Genesis, includeDigest: false, timeout, cancellation: Token));
        await CallAsync(type, () => HotStuffClient.AskStatusAsync(options, includeDigest: false, timeout, cancellation: Token));
        var unapproved = NextEpoch.Draft(EpochChain.Of(options.Genesis).Latest, stateMachineVersion: 2);
        await CallAsync(type, () => HotStuffClient.ProposeEpochAsync(options, unapproved, timeout, Token));
    }

    private async Task CallClientMethodsAsync(IHotStuffClient client)
    {
        var type = client.GetType();
        await CallAsync(type, () => client.SubmitAsync(Bytes, Token).AsTask());
        await CallAsync(type, () => client.SubmitManyAsync(new ReadOnlyMemory<byte>[] { Bytes, Bytes }, new NoSink(), 0, Token).AsTask());
        await CallAsync(type, () => client.SubmitWithReceiptAsync(Bytes, Token));
        await CallAsync(type, () => client.ReadAsync(Bytes, Token));
        await CallAsync(type, () => client.TryQueryLatestAsync(Bytes, Token));
        await CallAsync(type, () => client.QueryAsync(Bytes, Token));
        await CallAsync(type, () => client.QueryAsync(Bytes, Height.Genesis, Token));
        await CallAsync(type, () => client.ReadWithProofAsync(Bytes, Token));
        await CallAsync(type, () => client.StatusAsync(includeDigest: false, Eventually.Deadline, Token));
        await CallAsync(typeof(ClientCapabilities), () => client.Capabilities!.GetMemberAsync(Token));
        await CallAsync(typeof(ChainPoller), () => new ChainPoller(client).NextAsync(_ => Bytes, hasMore: false, Token));
        await CallAsync(type, () => client.DisposeAsync().AsTask());
    }

    private async Task CallTypedMethodsAsync(TypedClient client)
    {
        var type = typeof(TypedClient);
        var (pay, balance) = (new Pay("a", "a", 1), new Balance("a"));
        await CallAsync(type, () => client.SendAsync(new Members.Open("a"), cancellationToken: Token));
        await CallAsync(type, () => client.SendAsync(pay, cancellationToken: Token));
        await CallAsync(type, () => client.SendWithReceiptAsync(pay, cancellationToken: Token));
        await CallAsync(type, () => client.ReadAsync(balance, Token));
        await CallAsync(type, () => client.ReadWithNumberAsync(balance, Token));
        await CallAsync(type, () => client.ReadWithReceiptAsync(balance, Token));
        await CallAsync(type, () => client.QueryAsync(balance, Token));
        var own = new TypedClient(new InMemoryClient(new Traced.Shipments()));
        await CallAsync(type, () => own.QueryOwnReplicaAsync(new Traced.TraceItem("a"), Token));
        await CallAsync(type, () => client.TickAsync(Token));
        await CallAsync(type, () => client.GetOwnersAsync(Token));
        await CallAsync(type, () => client.GetSelfAsync(Token));
        await CallAsync(type, () => FirstOf(client.ChangesAsync(default, Token)));
        await CallAsync(type, () => FirstOf(client.CopyAsync(null, Token)));
        await CallAsync(type, () => FirstOf(client.ChangesAfterAsync(default, Token)));
        await CallAsync(type, () => client.PositionOfAsync(1, Token));

        // Each step of an enumeration starts in the caller again.
        var changes = client.ChangesAsync((await client.ReadWithNumberAsync(balance, Token)).LastChange, Token).GetAsyncEnumerator(Token);
        for (var step = 0; step < 2; step++)
            await CallAsync(type, () => Task.WhenAll(changes.MoveNextAsync().AsTask(), client.SendAsync(pay, cancellationToken: Token)));
        await CallAsync(type, () => changes.DisposeAsync().AsTask());

        Task<bool> FirstOf<T>(IAsyncEnumerable<T> feed) => feed.GetAsyncEnumerator(Token).MoveNextAsync().AsTask();
    }

    private async Task DisposeSynchronouslyAsync(ReconnectingClient client)
    {
        await client.StatusAsync(includeDigest: false, Eventually.Deadline, Token);
        await Task.Run(() => StoppedCaller.Start(_kind, Dispose), Token).Soon();

        Task Dispose()
        {
            client.Dispose();
            return Task.CompletedTask;
        }
    }

    private async Task CallAsync(Type type, Func<Task> call, [CallerArgumentExpression(nameof(call))] string text = "")
    {
        _called.Add((type, text));
        var failure = await Record.ExceptionAsync(() => StoppedCaller.Start(_kind, call));
        // These failures are responses of the replicas too.
        Assert.True(
            failure is null
                or HotStuffClientException { Reason: ClientFailure.Denied or ClientFailure.NoProof or ClientFailure.NoCheckpoint },
            $"{type.Name}, {text}: {failure}");
    }

    private sealed class NoSink : IResultSink
    {
        public void OnResults(ReadOnlySpan<CommandOutcome> outcomes)
        {
        }
    }
}
