using System.Buffers;
using System.Text;
using System.Text.Json;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Cluster;

/// <summary>Writes the executed and the denied commands of an audit as JSON Lines (docs/audit.md, "Export the commands").</summary>
internal sealed class CommandExport(Stream destination, IStateMachine machine) : ICommandObserver, IDisposable
{
    private readonly ArrayBufferWriter<byte> _line = new();
    private readonly Utf8JsonWriter _json = new(Stream.Null);

    /// <summary>The block that is being executed. Commands are not exported while it is null.</summary>
    public Block? Block { get; set; }

    public void Starting(in CommandContext context, ReadOnlySpan<byte> command)
    {
    }

    public void Applied(in CommandContext context, ReadOnlySpan<byte> command, ReadOnlySpan<byte> result)
    {
        if (Block is null)
            return;
        Begin(context.Position, context.Client, command);
        _json.WriteString("caller", context.Grant?.Name);
        _json.WriteString("owner", context.Grant?.Owner);
        _json.WriteString("result", Explanations.OfResult(machine, command, result));
        _json.WriteBase64String("resultBytes", result);
        End();
    }

    /// <summary>Adds the commands of the block that lacked rights, and so never reached the state machine.</summary>
    public void AddDenied(IReadOnlyList<SegmentResults> results)
    {
        var position = 0;
        foreach (var (segment, ofSegment) in Block!.Segments.Zip(results))
        {
            var outcomes = ofSegment.GetEnumerator();
            foreach (var command in segment)
            {
                if (outcomes.MoveNext() && outcomes.Current.Status == CommandStatus.Denied)
                {
                    Begin(position, segment.Client, command.Span);
                    _json.WriteString("denied", Encoding.UTF8.GetString(outcomes.Current.Result.Span));
                    End();
                }

                position++;
            }
        }
    }

    public void Dispose() => _json.Dispose();

    private void Begin(int position, ClientId session, ReadOnlySpan<byte> command)
    {
        _line.ResetWrittenCount();
        _json.Reset(_line);
        _json.WriteStartObject();
        _json.WriteNumber("epoch", Block!.Epoch.Number);
        _json.WriteNumber("height", Block.Height.Number);
        _json.WriteNumber("position", position);
        if (Block.Time is { } time)
            _json.WriteString("time", time.UtcDateTime);
        _json.WriteString("session", $"{session.Value:x32}");
        _json.WriteString("command", Explanations.OfCommand(machine, command));
        _json.WriteBase64String("commandBytes", command);
    }

    private void End()
    {
        _json.WriteEndObject();
        _json.Flush();
        _line.Write("\n"u8);
        destination.Write(_line.WrittenSpan);
    }
}
