using System.Reflection;
using static HotStuff.Typed.Tests.Machines;

namespace HotStuff.Typed.Tests;

/// <summary>In typed format 3, a command without a request id replaces a response that its client no longer needs.</summary>
public sealed class ResponseSlotTests
{
    private readonly IStateMachine _office = new Office();

    private int Responses => _office.EntriesOf().Count(entry => entry.Key is [0, (byte)OwnEntry.UnnamedResponse, ..]);

    [Theory]
    [InlineData(3, false, 1)]
    [InlineData(3, true, 50)]
    [InlineData(2, false, 50)]
    [InlineData(Latest.Format, false, 1)]
    [InlineData(Latest.Format, true, 50)]
    public async Task A_client_leaves_one_response_for_each_command_in_flight_unless_a_wrapper_may_repeat_them(
        int format, bool isWrapped, int responses)
    {
        var chain = new InMemoryClient(_office, clock: new TestClock()) { TypedFormat = format };
        var office = new TypedClient(isWrapped ? Wrapper.Around(chain) : chain);

        for (var i = 1; i <= 50; i++)
            Assert.Equal(i, await office.SendAsync(new Order([], [])));

        Assert.Equal(responses, Responses);
    }

    [Fact]
    public async Task An_attempt_that_arrives_after_later_commands_of_its_client_does_not_run()
    {
        var chain = new InMemoryClient(_office);
        var client = DispatchProxy.Create<IHotStuffClient, Delaying>();
        ((Delaying)client).Chain = chain;
        var office = new TypedClient(client);

        Assert.Equal(1, await office.SendAsync(new Order([], [])));
        Assert.Equal(2, await office.SendAsync(new Order([], [])));

        Assert.Equal("\01"u8.ToArray(), (await chain.SubmitAsync(((Delaying)client).Delayed)).Result.ToArray());
    }

    [Fact]
    public void A_retry_from_a_new_session_gets_its_response_from_a_restored_state_for_a_minute_after_its_deadline()
    {
        Run(Use(0));
        Run(Use(1));
        IStateMachine restored = new Office();
        restored.Restore(_office.SnapshotOf());

        Assert.Equal("\02"u8, restored.Run(Use(1), Start + 60_000, session: 2));
    }

    [Fact]
    public void Neither_another_session_nor_an_earlier_use_overwrites_a_slot()
    {
        for (var attempt = 0; attempt < 2; attempt++)
        {
            Assert.Equal("\01"u8, Run(Use(5)));
            Assert.Equal("\02"u8, Run(Use(6), session: 2));
            Assert.Equal("\03"u8, Run(Use(4)));
        }

        Assert.Equal("\02"u8, Run(Use(6)));
    }

    [Fact]
    public void Members_have_separate_slots()
    {
        for (byte use = 0; use < 3; use++)
        {
            _office.Run(Use(use), grant: Grant("api", authority: 1));
            _office.Run(Use(use), grant: Grant("api", authority: 2));
        }

        Assert.Equal("\05"u8, _office.Run(Use(2), grant: Grant("api", authority: 1)));
        Assert.Equal(2, Responses);
    }

    [Fact]
    public void A_slot_expires_and_refunds_all_its_uses()
    {
        Run(Use(0));
        Run(Use(1, "Reject", $$"""{"why":"{{new string('a', 500)}}"}"""));
        Run(Use(2));

        _office.Run(Envelope.Tick, Start + 70_000);

        Assert.Equal("cdjjx", _office.OwnEntriesOf());
    }

    internal static byte[] Use(byte number, string name = "Order", string json = """{"prices":{},"tags":[]}""") =>
        Envelope.Command(RequestKind.Command, [0xff, .. new byte[14], number], Start, Call(name, json));

    private byte[] Run(byte[] command, int session = 1) => _office.Run(command, session: session);

    /// <summary>Lets the first command time out before it has run. It poses as the client itself, which uses slots.</summary>
    public class Delaying : DispatchProxy
    {
        public InMemoryClient? Chain { get; set; }

        public ReadOnlyMemory<byte> Delayed { get; private set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            if (targetMethod!.ReturnType == typeof(ClientCapabilities))
                return new ClientCapabilities((IHotStuffClient)this) { Limits = Chain!.Capabilities.Limits };
            if (!Delayed.IsEmpty || args is not [ReadOnlyMemory<byte> command, _])
                return targetMethod.Invoke(Chain, args);
            Delayed = command;
            throw new HotStuffClientException(ClientFailure.TimedOut, "delayed");
        }
    }
}
