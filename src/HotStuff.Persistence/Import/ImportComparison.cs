using Akka.Actor;
using Akka.Persistence.Serialization;
using Akka.Serialization;

namespace HotStuff.Persistence;

/// <summary>Compares a sequence of the source with its copy on the chain, and throws at the first difference.</summary>
internal sealed class ImportComparison(ActorSystem application)
{
    private readonly NewtonSoftJsonSerializer _json = new((ExtendedActorSystem)application);
    private readonly int _wrapperSerializer = new PersistenceMessageSerializer((ExtendedActorSystem)application).Identifier;

    public static InvalidDataException Difference(string subject, string source, string chain) => new(
        $"the {subject} differ: the source has {source}, and the chain has {chain}. " +
        "Stop any application that writes to either side, and import into an empty space. " +
        "A space takes one journal, and each run for it must name the same tags");

    /// <summary>Requires the copy to be a prefix of the source, and returns the rest. The step counts the prefix.</summary>
    public async IAsyncEnumerable<StoredItem> MissingAsync(
        string subject, IAsyncEnumerable<StoredItem> source, IAsyncEnumerable<StoredItem> chain, ImportStep? step = null)
    {
        await using var originals = source.GetAsyncEnumerator();
        await foreach (var copy in chain)
        {
            if (!await originals.MoveNextAsync())
                throw Difference(subject, "no more", $"{copy}");
            if (Mismatch(originals.Current, copy) is { } mismatch)
                throw Difference(subject, $"{originals.Current}", mismatch);
            step?.Add();
        }

        while (await originals.MoveNextAsync())
            yield return originals.Current;
    }

    /// <summary>Returns the number of items.</summary>
    public async Task<long> RequireSameAsync(
        string subject, IAsyncEnumerable<StoredItem> source, IAsyncEnumerable<StoredItem> chain, ImportStep? step = null)
    {
        step ??= new ImportStep(report: null, subject);
        return await MissingAsync(subject, source, chain, step).FirstOrDefaultAsync() is { } missing
            ? throw Difference(subject, $"{missing}", "no more")
            : step.Finish();
    }

    private string? Mismatch(StoredItem original, StoredItem copy) =>
        (original.Id, original.Sequence) != (copy.Id, copy.Sequence) ? $"{copy}"
        : original.Manifest != copy.Manifest || !IsSame(original.Value, (Serialized)copy.Value) ? "other content"
        : !original.Tags.AsSpan().SequenceEqual(copy.Tags) ? "other tags"
        : original.Ticks != copy.Ticks ? "another timestamp"
        : null;

    private bool IsSame(object original, Serialized copy)
    {
        if (original is Serialized stored && stored.SerializerId == copy.SerializerId)
        {
            var isIdentical = stored.Manifest == copy.Manifest && stored.Bytes.AsSpan().SequenceEqual(copy.Bytes);
            if (isIdentical || copy.SerializerId != _wrapperSerializer)
                return isIdentical;
        }

        // The import has serialized this value. An encrypting serializer would not give the same bytes again.
        var (left, right) = ((original as Serialized?)?.Open(application) ?? original, copy.Open(application));
        return Equals(left, right) || _json.ToBinary(left).AsSpan().SequenceEqual(_json.ToBinary(right));
    }
}
