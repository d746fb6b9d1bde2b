using System.Text.Json;

namespace HotStuff.PrivateValues;

/// <summary>Shares, opens and erases one member's private values. <c>AddPrivateValues</c> adds it to a host. Thread-safe.</summary>
/// <remarks>
/// A refusal is a <see cref="RefusedException"/>, usually with a <see cref="PrivateValueProblem"/>. A failure to reach the chain is a
/// <see cref="HotStuffClientException"/>.
/// </remarks>
public sealed class PrivateValueClient
{
    // A value's length is public, and would reveal the number of digits of a price.
    private const int JsonPadding = 256;
    private const int MaxJsonBytes = 8 * 1024 * 1024;

    private readonly Lazy<Task<(Holder Holder, Opener Opener, Sharer Sharer)>> _started;

    /// <summary>Creates a client whose calls wait for the member's start.</summary>
    internal PrivateValueClient(Func<Task<Holder>> start, TimeSpan patience) => _started = new(async () =>
    {
        var holder = await start();
        var opener = new Opener(holder, patience);
        return (holder, opener, new Sharer(holder, opener));
    });

    /// <summary>The callers of the client's host, if it has one.</summary>
    internal IEndUsers? Users { get; init; }

    /// <summary>As the readers of a value, it stands for all current members.</summary>
    public static IReadOnlyList<string> AllMembers { get; } = [ValueRules.AllMembers];

    /// <summary>
    /// Stores the rest of a stream, and records its commitment on the chain. Put the result into a command within a day, or the value is
    /// erased. Once that command has succeeded, the readers fetch the value in the background.
    /// </summary>
    /// <param name="value">Up to <see cref="PrivateValue.MaxLength"/> bytes.</param>
    /// <param name="readers">The names or ids of up to 100 members, or <see cref="AllMembers"/>. The sender always holds the value.</param>
    /// <param name="eraseAt">When the value is erased; null to keep it for as long as a row holds it.</param>
    /// <param name="request">
    /// An optional request id, such as an <c>Idempotency-Key</c>. A retry with the same id, bytes and readers returns the first result, so
    /// the command that contains it is a retry too. Each value needs its own id. An empty string is no id. Once this member
    /// has no copy any more, only the length and the readers are compared, and no new command may contain the result.
    /// </param>
    /// <param name="cancellationToken">Stops waiting. The value may still be shared.</param>
    public async Task<PrivateValue> ShareAsync(
        Stream value,
        IEnumerable<string> readers,
        DateTimeOffset? eraseAt = null,
        string? request = null,
        CancellationToken cancellationToken = default)
    {
        await CallerContext.LeaveAsync();
        ArgumentNullException.ThrowIfNull(value);
        var terms = TermsOf(readers, eraseAt, request);
        await SharedContent.RequireUnreadAsync(value, cancellationToken);
        var (_, _, sharer) = await ActiveAsync(cancellationToken);
        return await OnDiskAsync(sharer.ShareAsync(value, terms, cancellationToken));
    }

    /// <summary>Shares a record as JSON, like <see cref="ShareAsync"/>. Spaces pad it to a multiple of 256 bytes, up to 8 MiB.</summary>
    /// <inheritdoc cref="ShareAsync" path="/param"/>
    public async Task<PrivateValue> ShareJsonAsync<T>(
        T value,
        IEnumerable<string> readers,
        DateTimeOffset? eraseAt = null,
        string? request = null,
        CancellationToken cancellationToken = default)
    {
        await CallerContext.LeaveAsync();
        ArgumentNullException.ThrowIfNull(value);
        var terms = TermsOf(readers, eraseAt, request);
        var json = SharedContent.JsonOf(value);
        if (json.Length > MaxJsonBytes)
            throw Refusals.Of(PrivateValueProblem.ValueTooLarge, $"the JSON has more than {MaxJsonBytes} bytes: share a stream");
        var padded = new byte[(json.Length + JsonPadding - 1) / JsonPadding * JsonPadding];
        json.CopyTo(padded, 0);
        padded.AsSpan(json.Length).Fill((byte)' ');
        var (_, _, sharer) = await ActiveAsync(cancellationToken);
        return await OnDiskAsync(sharer.ShareAsync(padded, terms, cancellationToken));
    }

    /// <summary>
    /// Opens a value that this member has sent or may read. It first fetches a copy that is missing or damaged. Afterwards the rules see
    /// that this member has the value. The caller disposes the stream.
    /// </summary>
    public async Task<PrivateValueStream> OpenAsync(PrivateValue value, CancellationToken cancellationToken = default)
    {
        await CallerContext.LeaveAsync();
        var (_, opener, _) = await ActiveAsync(cancellationToken);
        return await OnDiskAsync(opener.OpenAsync(value, cancellationToken));
    }

    /// <summary>Opens a value like <see cref="OpenAsync"/>, and reads its JSON. Unknown properties are ignored.</summary>
    /// <remarks>The sender has chosen the bytes, and no rule has checked them.</remarks>
    public async Task<T> OpenJsonAsync<T>(PrivateValue value, CancellationToken cancellationToken = default)
    {
        await CallerContext.LeaveAsync();
        await using var stream = await OpenAsync(value, cancellationToken);
        try
        {
            var json = new byte[value.Length <= MaxJsonBytes ? value.Length : throw new JsonException()];
            await stream.ReadExactlyAsync(json, cancellationToken);
            return TypedJson.ReadLeniently<T>(json) ?? throw new JsonException();
        }
        catch (JsonException)
        {
            // The exception's message can quote the value, which must not reach a log.
            throw Refusals.Of(PrivateValueProblem.ValueInvalid, $"the value {value.Id} is not the JSON of {RecordTypes.NameOf(typeof(T))}");
        }
    }

    /// <summary>Tells whether a value is erased, and which members have it. Every member may ask.</summary>
    public async Task<PrivateValueStatus> GetStatusAsync(PrivateValue value, CancellationToken cancellationToken = default)
    {
        await CallerContext.LeaveAsync();
        var (_, opener, _) = await ActiveAsync(cancellationToken);
        return ValueRow.StatusOf(await opener.FindAsync(value, cancellationToken));
    }

    /// <summary>
    /// Deletes this member's copy, or, if it is the only one, once the other readers have it. If this member is the sender, all readers
    /// delete theirs too, so that is refused while a row holds the value. Erasing a value again does nothing.
    /// </summary>
    public async Task EraseAsync(PrivateValue value, CancellationToken cancellationToken = default)
    {
        await CallerContext.LeaveAsync();
        var (holder, opener, _) = await ActiveAsync(cancellationToken);
        var (row, self) = (await opener.FindAsync(value, cancellationToken), await holder.SelfAsync(cancellationToken));
        // A value that is set aside has no row that knows this member.
        var isStored = holder.StoredSenders(self).Contains(value.Sender) && holder.ShelfOf(self, value.Sender).Lacking([value.Id]) is [];
        if (row is null && !isStored)
            return;
        if (!isStored && !row!.Knows(self))
            throw Refusals.NoReader(row, self);
        var holding = await holder.HoldingOfAsync(value.Sender, cancellationToken);
        if (await OnDiskAsync(holding.Eraser.EraseNowAsync(value.Id, cancellationToken)) is { IsErased: false } && value.Sender == self)
        {
            throw Refusals.Of(
                PrivateValueProblem.ValueForbidden,
                $"a row holds the value {value.Id}, so only the rules can erase it: send a command that removes the row, or calls Erase");
        }
    }

    /// <summary>The errors of a caller's own stream, such as a broken upload, pass unchanged.</summary>
    private static async Task<T> OnDiskAsync<T>(Task<T> call)
    {
        try
        {
            return await call;
        }
        catch (Exception failure) when (FileErrors.Is(failure) && FileErrors.RemedyFor(failure) is not null)
        {
            throw Refusals.OfDisk(failure);
        }
    }

    private static ShareTerms TermsOf(IEnumerable<string> readers, DateTimeOffset? eraseAt, string? request)
    {
        ArgumentNullException.ThrowIfNull(readers);
        // A web API may pass on its caller's input, which must not fail the other values of a command.
        ImmutableArray<string> names = [.. readers.Take(ValueRules.MaxReaders + 2)];
        if (names.Length > ValueRules.MaxReaders + 1 || names.Any(name => name is not { Length: <= 2 * Ids.MemberBytes }))
            throw Refusals.Of(PrivateValueProblem.ValueInvalid, $"the readers must be up to {ValueRules.MaxReaders} names or ids");
        var digest = !AbsentKey.IsIdentifier(request) ? null : Calls.IdOf(request, new UsePrivateValues())[..ValueRules.RequestBytes];
        return new ShareTerms(names, eraseAt?.ToUnixTimeMilliseconds() ?? ValueRow.Never, digest);
    }

    private async ValueTask<(Holder Holder, Opener Opener, Sharer Sharer)> ActiveAsync(CancellationToken cancellation)
    {
        Users?.Admit();
        var started = await _started.Value.WaitAsync(cancellation);
        await started.Holder.RequireActiveAsync(cancellation);
        return started;
    }
}
