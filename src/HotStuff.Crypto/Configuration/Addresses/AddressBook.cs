using System.Collections.Immutable;
using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>The latest address notice of each replica. Thread-safe.</summary>
internal sealed class AddressBook
{
    private ImmutableDictionary<ReplicaId, Entry> _notices = ImmutableDictionary<ReplicaId, Entry>.Empty;

    /// <summary>All notices.</summary>
    public IEnumerable<AddressNotice> Notices => Volatile.Read(ref _notices).Values.Select(entry => entry.Notice);

    /// <summary>
    /// Stores a verified notice, unless a newer one is known. It applies only while the replica has the key that signed it. Dates of
    /// different keys are not compared, or a stolen key could fix the address permanently.
    /// </summary>
    public bool Take(AddressNotice notice, string identityKey) => ImmutableInterlocked.Update(
        ref _notices,
        all => all.TryGetValue(notice.Replica, out var known) && known.IsOf(identityKey) && known.Notice.Number >= notice.Number
            ? all
            : all.SetItem(notice.Replica, new Entry(notice, identityKey)));

    public AddressNotice? Find(Validator validator) =>
        Volatile.Read(ref _notices).TryGetValue(validator.Replica, out var one) && one.IsOf(validator.IdentityKey) ? one.Notice : null;

    private sealed record Entry(AddressNotice Notice, string Key)
    {
        public bool IsOf(string identityKey) => Key == identityKey;
    }
}
