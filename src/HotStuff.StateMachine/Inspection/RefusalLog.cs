using System.Text;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>Why a request was refused.</summary>
/// <param name="Outcome">The kind of refusal.</param>
/// <param name="Code">The state machine's code, or null. It is one of a fixed set, which a client cannot extend.</param>
/// <param name="Detail">Further text, or null.</param>
internal sealed record RefusalReason(string Outcome, string? Code, string? Detail)
{
    public const int MaxTextBytes = 1024;

    public static RefusalReason Denied(string why) => new("denied", Code: null, Bounded(why));

    public static string Bounded(string text) => text.Length <= MaxTextBytes / 3 ? text : Bounded(Encoding.UTF8.GetBytes(text));

    public static string Bounded(ReadOnlySpan<byte> text) => Encoding.UTF8.GetString(text[..Math.Min(text.Length, MaxTextBytes)]);
}

/// <summary>A refused command, query or timer.</summary>
internal sealed record RefusedRequest(string Kind, Height Height, DateTimeOffset? Time, Excerpt Command, RefusalReason Reason)
{
    /// <summary>Assigned by the <see cref="RefusalLog"/>, in ascending order.</summary>
    public long Number { get; set; }

    /// <summary>Null for a timer.</summary>
    public ClientId? Session { get; init; }

    /// <summary>The <see cref="ClientGrant.Owner"/> of the caller's grant.</summary>
    public string? Authority { get; init; }

    /// <summary>The name in the caller's grant.</summary>
    public string? Caller { get; init; }

    /// <summary>The end user whom the request names. It often comes after the part that <see cref="Command"/> keeps.</summary>
    public string? User { get; init; }
}

/// <summary>The recent refusals that one replica has seen. They are not replicated. Not thread-safe.</summary>
/// <remarks>
/// Every authority has an equal share, which is divided among its names, then among reasons, and then among sessions. So a flood displaces
/// only its sender's refusals. Reasons come before sessions, because anybody can open sessions on a chain without authorities.
/// </remarks>
internal sealed class RefusalLog
{
    /// <summary>The number of refusals that survive pruning.</summary>
    public const int Kept = 1000;

    /// <summary>The log is pruned at this size, so a refusal pays for only a small part of the sorting.</summary>
    public const int Capacity = 2 * Kept;

    private static readonly Func<RefusedRequest, object?>[] Shares =
    [
        refused => refused.Authority,
        refused => refused.Caller,
        refused => (refused.Kind, refused.Reason.Outcome, refused.Reason.Code),
        refused => refused.Session,
    ];

    private List<RefusedRequest> _oldestFirst = [];
    private long _number;

    public void Add(RefusedRequest refused)
    {
        if (_oldestFirst.Count == Capacity)
            _oldestFirst = [.. ByPriority([.. NewestFirst()], level: 0).Take(Kept).OrderBy(kept => kept.Number)];
        refused.Number = ++_number;
        _oldestFirst.Add(refused);
    }

    public IEnumerable<RefusedRequest> NewestFirst() => Enumerable.Reverse(_oldestFirst);

    /// <summary>Takes from the shares in turns: first the best of each share, then the second best, and so on.</summary>
    private static List<RefusedRequest> ByPriority(List<RefusedRequest> newestFirst, int level)
    {
        if (level == Shares.Length || newestFirst.Count == 1)
            return newestFirst;
        var shares = newestFirst.GroupBy(Shares[level]).Select(share => ByPriority([.. share], level + 1)).ToList();
        var ordered = new List<RefusedRequest>(newestFirst.Count);
        for (var turn = 0; shares.Count > 0; turn++)
        {
            foreach (var share in shares)
                ordered.Add(share[turn]);
            shares.RemoveAll(share => share.Count == turn + 1);
        }

        return ordered;
    }
}
