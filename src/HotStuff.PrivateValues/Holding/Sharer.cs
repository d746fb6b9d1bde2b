using System.Security.Cryptography;
using System.Threading.RateLimiting;

namespace HotStuff.PrivateValues;

/// <summary>The terms of a share. The time is in Unix milliseconds, and the request is the digest of its identifier.</summary>
internal sealed record ShareTerms(ImmutableArray<string> Readers, long EraseAt, byte[]? Request);

/// <summary>
/// Stores a member's own values, and then registers them. Concurrent small values for the same readers share a file and a command.
/// Thread-safe.
/// </summary>
internal sealed class Sharer(Holder holder, Opener opener)
{
    private readonly Turns _waiting = new(16 * Ids.PerPack);
    private readonly Turns _commands = new(8);

    // The packs that are not stored yet, oldest first.
    private readonly List<List<Share>> _packs = [];
    private bool _isStoring;

    public async Task<PrivateValue> ShareAsync(ReadOnlyMemory<byte> bytes, ShareTerms terms, CancellationToken cancellation)
    {
        if (bytes.Length > ValueRow.SmallBytes)
            return await ShareLargeAsync(bytes, Stream.Null, terms, cancellation);
        var place = await _waiting.TakeAsync(cancellation);
        var share = new Share(terms) { Salted = new byte[Commitment.SaltBytes + bytes.Length], Place = place };
        holder.Runtime.FillRandom(share.Salted.AsSpan(0, Commitment.SaltBytes));
        bytes.CopyTo(share.Salted.AsMemory(Commitment.SaltBytes));
        var max = holder.Chain.MaxNewValues;
        lock (_packs)
        {
            if (_packs.FindLast(pack => pack[0].Terms.Readers.SequenceEqual(terms.Readers)) is { } last && last.Count < max)
                last.Add(share);
            else
                _packs.Add([share]);
            if (!_isStoring)
                _ = holder.Runtime.Run(StorePacksAsync);
            _isStoring = true;
        }

        return await holder.Runtime.Relay(share.Result.Task).WaitAsync(cancellation);
    }

    public async Task<PrivateValue> ShareAsync(Stream stream, ShareTerms terms, CancellationToken cancellation)
    {
        if (stream.CanSeek && stream.Length - stream.Position > PrivateValue.MaxLength)
            throw TooLarge();
        var start = new byte[ValueRow.SmallBytes + 1];
        var read = await stream.ReadAtLeastAsync(start, start.Length, throwOnEndOfStream: false, cancellation);
        return read < start.Length
            ? await ShareAsync(start.AsMemory(0, read), terms, cancellation)
            : await ShareLargeAsync(start, stream, terms, cancellation);
    }

    private static RefusedException TooLarge() =>
        Refusals.Of(PrivateValueProblem.ValueTooLarge, $"a private value may have {PrivateValue.MaxLength} bytes");

    private async Task<PrivateValue> ShareLargeAsync(ReadOnlyMemory<byte> start, Stream rest, ShareTerms terms, CancellationToken cancel)
    {
        if (start.Length > PrivateValue.MaxLength)
            throw TooLarge();
        var holding = await holder.HoldingOfAsync(await holder.SelfAsync(cancel), cancel);
        var id = holder.Chain.NewPack(holder.Runtime);
        using var draft = holding.Shelf.CreateDraft();
        using var hash = Commitment.Begin(holding.Self, id);
        foreach (var part in new[] { holder.Runtime.RandomBytes(Commitment.SaltBytes), start })
        {
            hash.AppendData(part.Span);
            await draft.Stream.WriteAsync(part, cancel);
        }

        var room = PrivateValue.MaxLength - start.Length;
        var (commitment, length) = await Commitment.CopyAsync(hash, rest, draft.Stream, room + 1L, cancel);
        if (length > room)
            throw TooLarge();
        var share = new Share(terms) { Entry = new FileEntry(id, commitment, start.Length + (int)length, terms.EraseAt) };
        var stored = holding.Shelf.AddAsync(draft, share.Entry);
        _ = RegisterAsync(holding, [share], stored);
        await stored.Ended();
        return await holder.Runtime.Relay(share.Result.Task).WaitAsync(cancel);
    }

    /// <summary>While one pack is written, the next ones fill.</summary>
    private async Task StorePacksAsync()
    {
        while (true)
        {
            var turn = await _commands.TakeAsync();
            List<Share> pack;
            lock (_packs)
            {
                if (_packs.Count == 0)
                {
                    _isStoring = false;
                    turn.Dispose();
                    return;
                }

                pack = _packs[0];
                _packs.RemoveAt(0);
            }

            var stored = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _ = SharePackAsync(pack, stored, turn);
            await stored.Task;
        }
    }

    private async Task SharePackAsync(List<Share> pack, TaskCompletionSource isStored, RateLimitLease turn)
    {
        try
        {
            var holding = await holder.HoldingOfAsync(await holder.SelfAsync(CancellationToken.None), CancellationToken.None);
            var first = holder.Chain.NewPack(holder.Runtime);
            foreach (var (index, share) in pack.Index())
            {
                var (id, length) = (Ids.InPack(first, index), share.Salted.Length - Commitment.SaltBytes);
                share.Entry = new FileEntry(id, Commitment.Of(holding.Self, id, share.Salted), length, share.Terms.EraseAt);
            }

            var stored = holding.Shelf.AddAsync(pack.ConvertAll(share => (share.Entry!, share.Salted)));
            var registered = RegisterAsync(holding, pack, stored);
            await stored.Ended();
            isStored.SetResult();
            await registered;
        }
        catch (Exception failure)
        {
            pack.ForEach(share => share.Result.TrySetException(failure));
        }
        finally
        {
            isStored.TrySetResult();
            pack.ForEach(share => share.Place?.Dispose());
            turn.Dispose();
        }
    }

    /// <summary>Gives each share its result. It continues if the callers stop waiting, so that no unregistered value stays.</summary>
    private async Task RegisterAsync(Holding holding, List<Share> shares, Task stored)
    {
        var ids = shares.ConvertAll(share => share.Entry!.Id);
        try
        {
            Registration registration;
            RefusedException? refusal;
            using (holding.Claims.Take(ids, CancellationToken.None))
            {
                await stored;
                (registration, refusal) = await SendAsync(shares);
            }

            var rejections = registration.Rejections.ToDictionary(rejection => rejection.Id);
            foreach (var share in shares.Where(share => !rejections.ContainsKey(share.Entry!.Id)))
                share.Result.SetResult(share.ToValue(holding.Self, registration.Readers));
            var rejected = shares.FindAll(share => rejections.ContainsKey(share.Entry!.Id));
            var outcomes = rejected.ConvertAll(share => ResolveAsync(holding, share, rejections[share.Entry!.Id], refusal));
            await Task.WhenAll(outcomes).Ended();
            await holding.Shelf.RemoveAsync(rejections.Keys);
            foreach (var (share, outcome) in rejected.Zip(outcomes))
                share.Result.SetFromTask(outcome);
        }
        catch (Exception failure)
        {
            // After any other failure the command may have run, so only the chain can tell later.
            var hasNotRun = failure is RefusedException or HotStuffClientException { MayHaveRun: false };
            var removed = hasNotRun ? holding.Shelf.RemoveAsync(ids) : null;
            await (removed ?? Task.CompletedTask).Ended();
            if (removed is not { IsCompletedSuccessfully: true })
                holding.CheckWithin(ShelfCheck.RegistrationTime);
            var told = FileErrors.Is(failure) ? Refusals.OfDisk(failure) : failure;
            shares.ForEach(share => share.Result.TrySetException(told));
        }
    }

    /// <summary>If the command is refused as a whole, as for a reader that has left, it still finds the calls that are retries.</summary>
    private async Task<(Registration, RefusedException?)> SendAsync(List<Share> shares)
    {
        var register = new RegisterPrivateValues(shares[0].Terms.Readers, [.. shares.Select(share => share.ToNewValue())]);
        try
        {
            return (await holder.Chain.SendAsync(register, default), null);
        }
        catch (RefusedException refusal) when (refusal.Kind == RefusalKind.Refused && shares.Exists(one => one.Terms.Request is not null))
        {
            // No value is registered whose time has passed.
            var expired = register.Values.Select(value => value with { EraseAt = DateTimeOffset.UnixEpoch });
            return (await holder.Chain.SendAsync(new RegisterPrivateValues([], [.. expired]), default), refusal);
        }
    }

    /// <summary>Returns the value of an earlier call with the same request identifier, if this call repeats it.</summary>
    /// <remarks>That value may be erased by now. Its command's retry still needs it, to find the stored response.</remarks>
    private async Task<PrivateValue> ResolveAsync(Holding holding, Share share, Rejection rejection, RefusedException? refusal)
    {
        if (rejection.Earlier is not { } id)
            throw refusal ?? Refusals.Of(rejection.Problem!.Value, rejection.Detail!);
        var (rows, members) = await holding.ReadAsync([id], CancellationToken.None);
        var earlier = rows.GetValueOrDefault(id)?.ToValue() ?? throw Refusals.Of(PrivateValueProblem.ValueErased, Refusals.Gone(id));
        // The members may have changed since. So "all members" matches any readers, and an unknown name any one of them.
        var readers = share.Terms.Readers.Select(reader => members.FirstOrDefault(member => member.Name == reader)?.Id ?? reader)
            .Except([holding.Self]).ToList();
        var hasSameReaders = readers.Contains(ValueRules.AllMembers) || (readers.Count == earlier.Readers.Length
            && earlier.Readers.Intersect(members.Select(member => member.Id)).All(readers.Contains));
        // A retry may compute another time of erasure.
        var isSame = hasSameReaders && earlier.Length == share.Entry!.Length
            && earlier.EraseAt.HasValue == (share.Terms.EraseAt != ValueRow.Never) && await MayBeEqualAsync(holding, share.Entry, earlier);
        return isSame ? earlier : throw Responses.Refusal(
            RefusalKind.RequestReused, "the request identifier belongs to another private value, or to other readers");
    }

    private async Task<bool> MayBeEqualAsync(Holding holding, FileEntry entry, PrivateValue earlier)
    {
        try
        {
            await using var first = await opener.OpenAsync(earlier, CancellationToken.None);
            using var file = holding.Shelf.Open(Shelf.NameOf(entry.Id, entry.Length));
            await using var second = new PrivateValueStream(file.SeekTo(entry.Id), entry.Length);
            var isEqual = false;
            await holder.Runtime.RunBlocking(() => isEqual = SHA256.HashData(first).AsSpan().SequenceEqual(SHA256.HashData(second)));
            return isEqual;
        }
        catch (RefusedException refusal) when (refusal.Is(PrivateValueProblem.ValueErased))
        {
            // Nothing is left to compare with.
            return true;
        }
    }

    private sealed class Share(ShareTerms terms)
    {
        public ShareTerms Terms => terms;

        /// <summary>Empty for a large value.</summary>
        public byte[] Salted { get; init; } = [];

        /// <summary>A small value's place among those that wait in memory.</summary>
        public RateLimitLease? Place { get; init; }

        public FileEntry? Entry { get; set; }

        public TaskCompletionSource<PrivateValue> Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        private DateTimeOffset? EraseAt => terms.EraseAt == ValueRow.Never ? null : DateTimeOffset.FromUnixTimeMilliseconds(terms.EraseAt);

        public NewValue ToNewValue() => new(Entry!.Id, Entry.Commitment, Entry.Length, EraseAt, terms.Request);

        public PrivateValue ToValue(string sender, ImmutableArray<string> readers) =>
            new(Entry!.Id, sender, readers, Entry.Length, Convert.ToHexStringLower(Entry.Commitment), EraseAt);
    }
}
