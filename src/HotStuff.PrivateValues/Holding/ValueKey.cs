using System.Globalization;
using HotStuff.Consensus;

namespace HotStuff.PrivateValues;

/// <summary>What a subscriber stores of a value. A sender can reuse an id, and the time erases a value even without the chain.</summary>
internal readonly record struct ValueKey(string Sender, Guid Id, Digest Commitment, long EraseAt)
{
    public (string Sender, Guid Id) Name => (Sender, Id);

    public static ValueKey Of(ValueRow row) => new(string.Intern(row.Sender), row.Id, new Digest(row.Commitment), row.EraseAt);

    public static string TextOf(string sender, Guid id, string commitment, long eraseAt) =>
        string.Create(CultureInfo.InvariantCulture, $"{sender}/{id:N}/{commitment}/{eraseAt:x}");

    public static ValueKey Parse(string text) =>
        text.Split('/') is [var sender, var id, var hash, var time] && Ids.IsMember(sender) && Ids.IsMember(hash)
        && Guid.TryParse(id, out var guid) && long.TryParse(time, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var at)
            ? new(string.Intern(sender), guid, new Digest(Convert.FromHexString(hash)), at)
            : throw new FormatException($"The subscriber has listed a key that is not from {nameof(PrivateValue.ToKey)}.");

    public override string ToString() => TextOf(Sender, Id, Convert.ToHexStringLower(Commitment.ToArray()), EraseAt);
}
