using System.Buffers;
using System.Text.Json;
using HotStuff.StateMachine;

namespace HotStuff.Offline;

/// <summary>Writes the executed and denied commands of an audit as JSON Lines (docs/operate/backup.md, "Export the commands").</summary>
internal sealed class CommandExport(Stream destination, ReplicatedState state, IStateMachine machine) : IExecutionObserver, IDisposable
{
    private readonly ArrayBufferWriter<byte> _line = new();
    private readonly Utf8JsonWriter _json = new(Stream.Null, new() { Encoder = Shown.Compact.Encoder, MaxDepth = Shown.MaxDepth });

    public void Executed(in CommandContext context, ReadOnlySpan<byte> command, ReadOnlySpan<byte> result)
    {
        BeginLine(context, command, state.Inspector.Machine.RefusalIn(result));
        _json.WriteString("result", Explanations.OfResult(machine, command, result));
        _json.WriteBase64String("resultBytes", result);
        EndLine();
    }

    public void Denied(in CommandContext context, ReadOnlySpan<byte> command, string reason) => ChangedRights(context, command, reason);

    public void ChangedRights(in CommandContext context, ReadOnlySpan<byte> command, string? denial)
    {
        BeginLine(context, command, denial is null ? null : RefusalReason.Denied(denial));
        EndLine();
    }

    public void Dispose() => _json.Dispose();

    private void BeginLine(in CommandContext context, ReadOnlySpan<byte> command, RefusalReason? refusal)
    {
        var (name, arguments) = state.Inspector.Decode(command);
        _line.ResetWrittenCount();
        _json.Reset(_line);
        _json.WriteStartObject();
        _json.WriteNumber("epoch", state.Last!.Epoch.Number);
        _json.WriteNumber("height", context.Height.Number);
        _json.WriteNumber("position", context.Position);
        _json.WriteString("time", Shown.Time(context.Time));
        _json.WriteString("session", $"{context.Client.Value:x32}");
        _json.WriteString("caller", context.Grant?.Name);
        _json.WriteString("authority", context.Grant?.Owner);
        _json.WriteString("name", name);
        _json.WritePropertyName("command");
        JsonSerializer.Serialize(_json, arguments, Shown.Compact);
        _json.WriteBase64String("commandBytes", command);
        _json.WriteString("outcome", refusal?.Outcome ?? "ok");
        _json.WriteString("code", refusal?.Code);
        _json.WriteString("detail", refusal?.Detail);
    }

    private void EndLine()
    {
        _json.WriteEndObject();
        _json.Flush();
        _line.Write("\n"u8);
        destination.Write(_line.WrittenSpan);
    }
}
