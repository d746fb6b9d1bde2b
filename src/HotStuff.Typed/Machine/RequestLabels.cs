using System.Text;

namespace HotStuff.Typed;

/// <summary>Labels requests with the names of the declared commands and queries.</summary>
internal sealed class RequestLabels : IRequestLabels
{
    public const string ChangesName = "(changes)";

    private const int Unknown = 0;
    private const int Tick = 1;
    private const int Changes = 2;
    private const int Owners = 3;

    private readonly Dictionary<string, int>.AlternateLookup<ReadOnlySpan<char>> _indexes;

    public RequestLabels(string service, Declarations declarations)
    {
        Service = service;
        var declared = declarations.Handlers.Select(handler => handler.Request.Name).Order(StringComparer.Ordinal);
        // No record can have a name in parentheses.
        Names = ["(unknown)", "(tick)", ChangesName, "(owners)", .. declared];
        _indexes = Names.Index().Skip(Owners + 1).ToDictionary(name => name.Item, name => name.Index, StringComparer.Ordinal)
            .GetAlternateLookup<ReadOnlySpan<char>>();
        Operations = new OperationPeaks(Names.Count);
    }

    public string Service { get; }

    public IReadOnlyList<string> Names { get; }

    public OperationPeaks Operations { get; }

    public Action<int, RequestOutcome>? TimerRan { get; set; }

    public FailedTimer? FailedTimer { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    public int IndexOf(ReadOnlySpan<byte> request) => Envelope.Read(request) switch
    {
        { Kind: RequestKind.Invalid } => OwnersQuery.Is(request) ? Owners : Unknown,
        { Kind: RequestKind.Tick } => Tick,
        { Kind: RequestKind.Changes } => Changes,
        var read => IndexOfCall(read.Body),
    };

    public RequestOutcome OutcomeOf(ReadOnlySpan<byte> result) => (result.IsEmpty ? AnswerKind.Failed : (AnswerKind)result[0]) switch
    {
        AnswerKind.NotStored => OutcomeOf(result[1..]),
        AnswerKind.Answer => RequestOutcome.Ok,
        AnswerKind.Refused or AnswerKind.Gone or AnswerKind.NoSuchChange or AnswerKind.OtherHistory => RequestOutcome.Refused,
        AnswerKind.Denied => RequestOutcome.Denied,
        AnswerKind.NotUnderstood => RequestOutcome.NotUnderstood,
        AnswerKind.TooLate or AnswerKind.OutOfTime => RequestOutcome.TooLate,
        AnswerKind.RequestReused => RequestOutcome.RequestReused,
        AnswerKind.NoRoom => RequestOutcome.NoRoom,
        AnswerKind.Migrating => RequestOutcome.Migrating,
        _ => RequestOutcome.Failed,
    };

    public void ReportTimer(ReadOnlySpan<byte> call, ReadOnlySpan<byte> answer) => TimerRan?.Invoke(IndexOfCall(call), OutcomeOf(answer));

    public void ReportOperations(string name, long operations, long budget, long time) => Operations.Add(
        name == ChangesName ? Changes : _indexes.Dictionary[name], operations, budget == OperationBudget.Unlimited ? null : budget, time);

    private int IndexOfCall(ReadOnlySpan<byte> call)
    {
        var name = Envelope.NameOf(call);
        Span<char> letters = stackalloc char[name.Length];
        return _indexes.TryGetValue(letters[..Encoding.UTF8.GetChars(name, letters)], out var index) ? index : Unknown;
    }
}
