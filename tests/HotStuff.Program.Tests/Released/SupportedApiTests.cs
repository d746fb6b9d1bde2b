using System.Reflection;

namespace HotStuff.Released.Tests;

/// <summary>Keeps docs/reference/api.md equal to the public types.</summary>
public sealed class SupportedApiTests
{
    [Fact]
    public void Every_public_type_is_on_the_api_page()
    {
        var listed = ListedTypes().ToList();
        var visible = Libraries()
            .SelectMany(library => library.GetExportedTypes())
            .Where(type => !type.IsNested)
            .Select(NameOf)
            .ToList();

        var unlisted = visible.Except(listed).ToList();
        Assert.True(unlisted.Count == 0, $"Add to docs/reference/api.md, or make internal: {string.Join(", ", unlisted)}");
        Assert.Equal(visible.Order(StringComparer.Ordinal), listed.Order(StringComparer.Ordinal));
    }

    // A row has a task, and then a namespace and its types, each in backquotes.
    private static IEnumerable<string> ListedTypes() =>
        from line in Checkout.Read("docs/reference/api.md").Split('\n')
        where line.StartsWith('|')
        let names = line.Split('`').Where((_, index) => index % 2 == 1).ToArray()
        from type in names.Skip(1)
        select $"{names[0]}.{type}";

    // Only the compiler loads the analyzers.
    private static IEnumerable<Assembly> Libraries() =>
        from folder in Checkout.Projects.Values
        let name = Path.GetFileName(folder)
        where name != "HotStuff.Analyzers" && File.Exists(Path.Combine(folder, "PublicAPI.Shipped.txt"))
        select Assembly.Load(name);

    private static string NameOf(Type type) => type.IsGenericType
        ? $"{type.FullName!.Split('`')[0]}<{string.Join(", ", type.GetGenericArguments().Select(argument => argument.Name))}>"
        : type.FullName!;
}
