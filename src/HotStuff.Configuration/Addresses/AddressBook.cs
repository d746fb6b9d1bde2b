using System.Collections.Immutable;
using System.ComponentModel;
using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>The latest address notice of each replica. Thread-safe.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class AddressBook
{
    private ImmutableDictionary<ReplicaId, AddressNotice> _notices = ImmutableDictionary<ReplicaId, AddressNotice>.Empty;

    /// <summary>All notices.</summary>
    public IEnumerable<AddressNotice> Notices => Volatile.Read(ref _notices).Values;

    /// <summary>Returns the validator with its announced address, if any.</summary>
    public Validator Present(Validator validator) =>
        Volatile.Read(ref _notices).TryGetValue(validator.Replica, out var notice)
            ? validator with { Address = notice.Address }
            : validator;

    /// <summary>
    /// Like <see cref="Present(Validator)"/>, but ignores a notice for the listed address of another one of <paramref name="validators"/>,
    /// unless that one has moved away. Peers are told apart by their addresses, so such a notice would cut that validator off.
    /// </summary>
    internal Validator PresentAmong(Validator validator, IEnumerable<Validator> validators)
    {
        var moved = Present(validator);
        var isTaken = !IsAt(validator, moved.Address) && validators.Any(other =>
            other.Replica != validator.Replica && IsAt(other, moved.Address) && IsAt(Present(other), moved.Address));
        return isTaken ? validator : moved;
    }

    /// <summary>Stores a verified notice; false if it is not newer than the replica's stored notice.</summary>
    public bool Take(AddressNotice notice) => ImmutableInterlocked.Update(
        ref _notices,
        all => all.TryGetValue(notice.Replica, out var known) && known.Number >= notice.Number ? all : all.SetItem(notice.Replica, notice));

    private static bool IsAt(Validator validator, ReplicaAddress address) =>
        validator.Address.Ports.Consensus == address.Ports.Consensus
        && string.Equals(validator.Address.Host, address.Host, StringComparison.OrdinalIgnoreCase);
}
