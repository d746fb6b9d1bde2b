using System.Text.Json;

namespace HotStuff.Web;

/// <summary>Camel-case enum names for JSON and metrics.</summary>
internal static class Names
{
    public static string Of<T>(T value)
        where T : struct, Enum => Camel(value.ToString());

    public static string Camel(string name) => JsonNamingPolicy.CamelCase.ConvertName(name);
}
