using System.Globalization;
using HotStuff.StateMachine;

namespace HotStuff.Client;

/// <summary>
/// Where a <see cref="KeyValueWatch"/> resumes. Its text is a height, such as <c>17</c>, or a command in a block, <c>17.3</c>, optionally
/// with the block's history, <c>17.3-5c1f09a7e2b4d633</c>.
/// </summary>
internal readonly record struct WatchPosition(ChangePlace Place, long History)
{
    public static WatchPosition? TryParse(string text)
    {
        var parts = text.Split('-', 2);
        var numbers = parts[0].Split('.', 2);
        var index = int.MaxValue;
        var history = 0L;
        var isValid = long.TryParse(numbers[0], CultureInfo.InvariantCulture, out var height)
            && (numbers is [_] || int.TryParse(numbers[1], NumberStyles.None, CultureInfo.InvariantCulture, out index))
            && (parts is [_] || (numbers is [_, _] && parts[1].Length == 16
                && long.TryParse(parts[1], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out history)));
        return isValid ? new WatchPosition(new ChangePlace(height, index), history) : null;
    }

    public override string ToString() =>
        History != 0 ? string.Create(CultureInfo.InvariantCulture, $"{Place.Height}.{Place.Position}-{History:x16}")
        : Place.Position != int.MaxValue ? string.Create(CultureInfo.InvariantCulture, $"{Place.Height}.{Place.Position}")
        : Place.Height.ToString(CultureInfo.InvariantCulture);
}
