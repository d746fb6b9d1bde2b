using System.Globalization;
using System.Text.Json;

namespace HotStuff.Curves.Tests.Vectors;

/// <summary>Reads the test vector files next to the tests.</summary>
internal static class VectorFile
{
    public static JsonElement Read(string name)
    {
        using var document = JsonDocument.Parse(File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, "Curves", "Vectors", name)));
        return document.RootElement.Clone();
    }

    /// <summary>Decodes a hexadecimal string, with or without the prefix 0x.</summary>
    public static byte[] Bytes(this JsonElement element)
    {
        var digits = element.GetString()!;
        return Convert.FromHexString(digits.StartsWith("0x", StringComparison.Ordinal) ? digits[2..] : digits);
    }

    public static int HexNumber(this JsonElement element) =>
        int.Parse(element.GetString()![2..], NumberStyles.HexNumber, CultureInfo.InvariantCulture);
}
