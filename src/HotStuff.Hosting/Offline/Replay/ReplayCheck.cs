using HotStuff.Consensus;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>Compares what blocks produce offline with the checksums in copies.</summary>
/// <remarks>Nothing signs a checksum. One copy that agrees is enough, so that a false one cannot overrule an honest one.</remarks>
internal sealed class ReplayCheck
{
    private readonly List<(string Name, IChecksumSource Source)> _copies = [];
    private List<(string Name, ChecksumPage Page)> _pages = [];

    /// <summary>The number of blocks that have matched a checksum.</summary>
    public long Confirmed { get; private set; }

    public void Add(string name, IChecksumSource source)
    {
        _copies.Add((name, source));
        _pages = [];
    }

    /// <exception cref="StoreException">Some copy has a checksum of the block, and none has this one.</exception>
    public void Check(Block block, uint outcome)
    {
        if (block.IsEmpty)
            return;
        var number = ChecksumPage.NumberOf(block.Height);
        if (_pages is not [var (_, first), ..] || first.Number != number)
            _pages = _copies.ConvertAll(copy => (copy.Name, copy.Source.Read(number)));
        if (_pages.Exists(copy => copy.Page.OutcomeOf(block) == outcome))
        {
            Confirmed++;
        }
        else if (_pages.Find(copy => copy.Page.OutcomeOf(block) is not null).Name is { } name)
        {
            throw new StoreException(
                $"block {block.Height.Number} has other results or rows than when it was first executed, according to {name}. Name the "
                + "program that the replicas ran, or put the change under a new version of the rules. If the stored checksums are the "
                + $"wrong ones, pass --ignore-checksums ({StoredChecksums.Manual})")
            {
                IsDifferentReplay = true,
            };
        }
    }
}
