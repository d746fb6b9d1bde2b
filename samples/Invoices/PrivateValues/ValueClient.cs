using HotStuff.Typed;

namespace PrivateValues;

/// <summary>A request that this member's own store rejects. Refusals by the chain are a <see cref="RefusedException"/>.</summary>
public sealed class ValueException(ValueProblem problem, string message) : Exception(message)
{
    public ValueProblem Problem => problem;
}

/// <summary>What an application calls to share, read and erase values.</summary>
public sealed class ValueClient(TypedClient chain, ValueStore store) : IDisposable
{
    // Otherwise a refused call could delete the value that a concurrent retry has registered.
    private readonly SemaphoreSlim _sharing = new(1);
    private string? _self;

    /// <summary>
    /// Stores a value, and passes its commitment to <paramref name="register"/>, which submits your command. A retry with the same id
    /// reuses the salt.
    /// </summary>
    public async Task<T> ShareAsync<T>(
        Guid id, byte[] value, DateTimeOffset eraseAt, Func<string, Task<T>> register, CancellationToken cancellation)
    {
        if (value.Length > SaltedValue.MaxValueBytes)
            throw new ValueException(ValueProblem.Invalid, $"the value has {value.Length} bytes (limit {SaltedValue.MaxValueBytes})");
        var key = await KeyOfAsync(id, cancellation);
        await _sharing.WaitAsync(cancellation);
        try
        {
            if (store.Find(key) is not { } earlier)
                return await ShareNewAsync(key, SaltedValue.Create(value), eraseAt, register);
            var copy = store.Read(key, earlier.Commitment) ?? throw Erased(key);
            if (!copy.Value.SequenceEqual(value) || earlier.EraseAt != eraseAt)
                throw new ValueException(ValueProblem.IdInUse, $"{id} has another value or time of erasure: use a new id");
            return await register(earlier.Commitment);
        }
        finally
        {
            _sharing.Release();
        }
    }

    /// <summary>Returns this member's verified copy. Get the row with <c>ReadAsync</c>, so that it shows every erasure.</summary>
    public async Task<SaltedValue> OpenAsync(ValueRow row, CancellationToken cancellation = default)
    {
        if (row.IsErased)
            throw Erased(row.Key);
        var copy = store.Read(row.Key, row.Commitment);
        if (copy?.Matches(row) == true)
            return copy;
        // The reconciler fetches a missing copy again. The sender has nobody to fetch from.
        if (copy is not null && await KeyOfAsync(row.Key.Id, cancellation) != row.Key)
            store.Delete(row.Key);
        throw new ValueException(ValueProblem.NoCopy, $"the value {row.Key.Id} has not arrived, or this member's copy is damaged");
    }

    /// <summary>Erases a value that this member has sent. The readers delete their copies in the background.</summary>
    public async Task EraseAsync(Guid id, CancellationToken cancellation)
    {
        // The tombstone comes first, so the erasure is repeated if the command fails or a restore loses it.
        var key = await KeyOfAsync(id, cancellation);
        store.ReplaceWithTombstone(key);
        try
        {
            await chain.SendAsync(new EraseValue(id), cancellationToken: cancellation);
        }
        catch (RefusedException refusal) when (refusal.Is(ValueProblem.NotFound) && store.Find(key) is { IsTombstone: true })
        {
            // The value is not registered, so no reader keeps it.
        }
    }

    public void Dispose() => _sharing.Dispose();

    private static ValueException Erased(ValueKey key) => new(ValueProblem.Erased, $"the value {key.Id} was erased");

    private async Task<T> ShareNewAsync<T>(ValueKey key, SaltedValue value, DateTimeOffset eraseAt, Func<string, Task<T>> register)
    {
        var commitment = value.CommitmentFor(key);
        store.Add(new StoredValue(key, commitment, eraseAt), value);
        try
        {
            return await register(commitment);
        }
        catch (RefusedException)
        {
            // After other failures the command may have run, so the value stays.
            store.Delete(key);
            throw;
        }
    }

    private async Task<ValueKey> KeyOfAsync(Guid id, CancellationToken cancellation) =>
        new(_self ??= (await chain.ReadAsync(new GetPeers(), cancellation)).Self, id);
}
