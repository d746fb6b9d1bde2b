using System.Buffers;
using System.Globalization;
using System.Text;
using HotStuff.Consensus;

namespace HotStuff.Typed.Tests;

/// <summary>Runs requests in blocks whose ends and times the test chooses.</summary>
internal sealed class Blocks(IStateMachine machine, int format = Latest.Format)
{
    private int _requests;

    public int Format { get; set; } = format;

    public int Version { get; set; } = 1;

    public EpochOwners? Owners { get; init; }

    public long Height { get; private set; } = 1;

    public long Time { get; private set; } = Machines.Start;

    public static byte[] Query(object query) => [(byte)RequestKind.Query, .. Envelope.Call(query, TypedJson.Latest)];

    public static string TextOf(byte[] response) => Encoding.UTF8.GetString(response.AsSpan(1));

    /// <summary>Runs a function as on a machine that writes a decimal comma.</summary>
    public static T InGermany<T>(Func<T> run)
    {
        var (own, german) = (CultureInfo.CurrentCulture, (CultureInfo)CultureInfo.InvariantCulture.Clone());
        german.NumberFormat.NumberDecimalSeparator = ",";
        CultureInfo.CurrentCulture = german;
        try
        {
            var result = run();
            Assert.Same(german, CultureInfo.CurrentCulture);
            return result;
        }
        finally
        {
            CultureInfo.CurrentCulture = own;
        }
    }

    public Blocks Next(long milliseconds = 1)
    {
        (Height, Time) = (Height + 1, Time + milliseconds);
        return this;
    }

    public byte[] Command(object command) => CommandOf(Envelope.Call(command, TypedJson.Latest));

    public byte[] CommandOf(byte[] call) =>
        Envelope.Command(RequestKind.NamedCommand, [.. new byte[12], .. BitConverter.GetBytes(++_requests)], Time + 600_000, call);

    public byte[] Send(object command, ClientGrant? grant = null) => Run(Command(command), grant);

    public byte[] Send(string name, string json) => Run(CommandOf(Machines.Call(name, json)));

    public byte[] Run(byte[] request, ClientGrant? grant = null)
    {
        var result = new ArrayBufferWriter<byte>();
        var context = new CommandContext
        {
            Block = new BlockId(Digest.Of(Encoding.ASCII.GetBytes($"{Height}"))),
            Height = new Height(Height),
            Time = DateTimeOffset.FromUnixTimeMilliseconds(Time),
            Version = Version,
            Grant = grant,
            EpochOwners = Owners,
            TypedFormat = Format,
            BeginsVersionsInSteps = Format >= 3,
        };
        machine.Apply(context, request, result);
        return result.WrittenSpan.ToArray();
    }

    /// <summary>Runs a query outside a block.</summary>
    public byte[] Ask(byte[] query, ClientGrant? grant = null)
    {
        var result = new ArrayBufferWriter<byte>();
        machine.Query(new QueryContext { Grant = grant, EpochOwners = Owners, SeparatesAuthorities = Format > 1 }, query, result);
        return result.WrittenSpan.ToArray();
    }
}
