using System.Buffers;
using System.Text.Json;
using HotStuff.StateMachine;

namespace HotStuff.Offline;

/// <summary>Writes the executed and denied commands of an audit as JSON Lines (docs/operate/backup.md, "Export the commands").</summary>
internal sealed class CommandExport : IExecutionObserver, IDisposable
{
    public const string OfClient = "command";

    private static readonly RefusalReason Repeated = new("repeated", Code: null, Detail: null);

    private readonly ArrayBufferWriter<byte> _line = new();
    private readonly Utf8JsonWriter _json = new(Stream.Null, new() { Encoder = Shown.Compact.Encoder, MaxDepth = Shown.MaxDepth });
    private readonly Stream _destination;
    private readonly ReplicatedState _state;
    private readonly IStateMachine _machine;

    public CommandExport(Stream destination, ReplicatedState state, IStateMachine machine)
    {
        (_destination, _state, _machine) = (destination, state, machine);
        Views.RanOwnCommand += WriteOwn;
    }

    private MachineViews Views => _state.Inspector.Machine;

    public void Executed(in CommandContext context, ReadOnlySpan<byte> command, ReadOnlySpan<byte> result) =>
        WriteRun(OfClient, context, command, result);

    public void Skipped(in CommandContext context, ReadOnlySpan<byte> read)
    {
        BeginLine(OfClient, context, read);
        WriteOutcome(new("skipped", Code: null, Detail: null), change: null);
        EndLine();
    }

    public void Denied(in CommandContext context, ReadOnlySpan<byte> command, string reason) => ChangedRights(context, command, reason);

    public void ChangedRights(in CommandContext context, ReadOnlySpan<byte> command, string? denial)
    {
        BeginLine(OfClient, context, command);
        WriteOutcome(denial is null ? null : RefusalReason.Denied(denial), change: null);
        EndLine();
    }

    public void Dispose()
    {
        Views.RanOwnCommand -= WriteOwn;
        _json.Dispose();
    }

    // The context is that of the client whose command came next.
    private void WriteOwn(OwnCommand own) => WriteRun(own.Kind, own.Context with { Grant = null }, own.Command, own.Result);

    private void WriteRun(string kind, in CommandContext context, ReadOnlySpan<byte> command, ReadOnlySpan<byte> result)
    {
        BeginLine(kind, context, command);
        WriteOutcome(Views.WasRepeated ? Repeated : Views.RefusalIn(result), Views.ChangeMade);
        _json.WriteString("result", Explanations.OfResult(_machine, command, result));
        _json.WriteBase64String("resultBytes", result);
        EndLine();
    }

    private void BeginLine(string kind, in CommandContext context, ReadOnlySpan<byte> command)
    {
        var (name, arguments) = _state.Inspector.Decode(command);
        _line.ResetWrittenCount();
        _json.Reset(_line);
        _json.WriteStartObject();
        _json.WriteNumber("epoch", _state.Last!.Epoch.Number);
        _json.WriteNumber("height", context.Height.Number);
        _json.WriteNumber("position", context.Position);
        _json.WriteString("time", Shown.Time(context.Time));
        _json.WriteString("kind", kind);
        _json.WriteString("session", kind is OfClient ? context.Client.ToHex() : null);
        _json.WriteString("member", _state.Inspector.Names().Of(context.Grant?.Owner));
        _json.WriteString("caller", context.Grant?.Name);
        _json.WriteString("authority", context.Grant?.Owner);
        _json.WriteString("requestId", kind is OfClient ? Views.RequestIdOf(command) : null);
        _json.WriteString("name", name);
        _json.WritePropertyName("command");
        JsonSerializer.Serialize(_json, arguments, Shown.Compact);
        _json.WriteBase64String("commandBytes", command);
    }

    private void WriteOutcome(RefusalReason? refusal, long? change)
    {
        _json.WriteString("outcome", refusal?.Outcome ?? "ok");
        _json.WriteString("code", refusal?.Code);
        _json.WriteString("detail", refusal?.Detail);
        if (change is { } number)
            _json.WriteNumber("change", number);
        else
            _json.WriteNull("change");
        _json.WritePropertyName("rows");
        JsonSerializer.Serialize(_json, change is null ? null : Views.RowsOfChange(change.Value), Shown.Compact);
    }

    private void EndLine()
    {
        _json.WriteEndObject();
        _json.Flush();
        _line.Write("\n"u8);
        _destination.Write(_line.WrittenSpan);
    }
}
