using System.Text.Json.Nodes;

namespace HotStuff.Testing;

/// <summary>Creates keys and grants with the tool, as users do.</summary>
public static class GrantCommands
{
    /// <summary>Returns the new file's public key.</summary>
    public static async Task<string> CreateKeyAsync(string file) =>
        (await HotStuffProcess.RunAsync("client-key", file)).Succeeded().TrimEnd()[^64..];

    /// <summary>Writes a grant to read and write, and returns its authority's public key.</summary>
    public static async Task<string> GrantAsync(string client, string authorityFile, string genesis, string file, string until = "2999-12-31")
    {
        var next = file + ".next";
        (await HotStuffProcess.RunAsync(
            "grant", client, "--authority", authorityFile, "--name", "service", "--until", until, "--genesis", genesis, "--out", next)).Succeeded();
        File.Move(next, file, overwrite: true);
        return (string)JsonNode.Parse(await File.ReadAllTextAsync(file))!["authority"]!;
    }
}
