using System.Buffers.Text;

namespace HotStuff.Typed;

/// <summary>What a copy has: the rows up to a key, as they were after a change.</summary>
/// <param name="Change">The change.</param>
/// <param name="ListedUpTo">The stored key of the last listed row; null if the copy has all rows.</param>
internal readonly record struct CopyPosition(ChangePosition Change, byte[]? ListedUpTo)
{
    /// <summary>A copy without a position gets the default value.</summary>
    public static bool TryParse(string? text, out CopyPosition position)
    {
        position = default;
        if (string.IsNullOrEmpty(text))
            return true;
        var parts = text.Split('.', 2);
        if (!ChangePosition.TryParse(parts[0], out var change)
            || (parts is [_, var key] && (!Base64Url.IsValid(key, out var length) || length > IStateStore.MaxKeyBytes)))
        {
            return false;
        }

        position = new CopyPosition(change, parts is [_] ? null : Base64Url.DecodeFromChars(parts[1]));
        return true;
    }

    public override string ToString() => ListedUpTo is null ? $"{Change}" : $"{Change}.{Base64Url.EncodeToString(ListedUpTo)}";
}
