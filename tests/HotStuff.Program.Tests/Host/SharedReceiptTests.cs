using System.Text.Json;
using System.Text.RegularExpressions;
using HotStuff.Client;
using HotStuff.Crypto;

namespace HotStuff.Host.Tests;

/// <summary>The tool, the library and the Node.js verifier judge the files of the folder Receipts alike.</summary>
public sealed class SharedReceiptTests : IDisposable
{
    private static readonly string Folder = Path.Combine(Checkout.Root, "tests", "HotStuff.Program.Tests", "Receipts");

    private readonly TemporaryDirectory _directory = new();
    private readonly Case[] _cases =
        JsonSerializer.Deserialize<Case[]>(File.ReadAllText(Path.Combine(Folder, "cases.json")), JsonSerializerOptions.Web)!;

    public void Dispose() => _directory.Dispose();

    [Fact]
    [Trait("Run", "long"), Trait("Stage", "manual")]
    public void The_library_gives_each_verdict_and_its_cause() =>
        Assert.All(_cases, (one, i) => AssertVerdict(one, LibrarySays(Write(one, i))));

    [Fact]
    [Trait("Run", "long")]
    public async Task The_tool_gives_each_verdict_and_its_cause()
    {
        List<string> said = [];
        foreach (var files in _cases.Select(Write))
        {
            var result = await Tool.RunAsync("verify", files[0], "--genesis", files[1]);
            said.Add(result.ExitCode == 0
                ? $"proven: {Line(result.Output, "time")} {Line(result.Output, "member").Split(' ')[0]}"
                : Assert.Single(result.ErrorLines));
        }

        Assert.All(_cases, (one, i) => AssertVerdict(one, said[i]));

        static string Line(string output, string what) =>
            output.Split('\n').FirstOrDefault(line => line.StartsWith($"  {what} ", StringComparison.Ordinal))?[13..].Trim() ?? "null";
    }

    [NodeFact]
    [Trait("Run", "long"), Trait("Stage", "manual")]
    public async Task The_JavaScript_verifier_gives_each_verdict_and_its_cause()
    {
        var said = await NodeSaysAsync([.. _cases.Select(Write)]);

        Assert.All(_cases, (one, i) => AssertVerdict(one, said[i]));
    }

    [NodeFact]
    [Trait("Run", "long")]
    public async Task The_library_and_the_JavaScript_verifier_agree_on_randomly_damaged_receipts()
    {
        var (dice, signed) = (new Random(1), File.ReadAllText(Path.Combine(Folder, "shared-batch.json")));
        // Most of the file is the next epoch's configuration, where all damage has the same effect.
        var end = signed.IndexOf("\"handovers\"", StringComparison.Ordinal) + 700;
        var damaged = Enumerable.Range(0, 1500).Select(i =>
        {
            var (at, file) = (dice.Next(end), _directory.File($"{i}.json"));
            File.WriteAllText(file, signed[..at] + dice.GetString("0123456789abcdefABe.-\" ,", dice.Next(3)) + signed[(at + 1)..]);
            return new[] { file, Path.Combine(Folder, "genesis-first.json") };
        }).ToList();

        var said = await NodeSaysAsync(damaged);

        Assert.All(damaged, (files, i) => Assert.Equal(Verdict(LibrarySays(files)), Verdict(said[i])));

        static string Verdict(string text) => text.StartsWith("proven:", StringComparison.Ordinal) ? text : "invalid";
    }

    private static void AssertVerdict(Case expected, string said)
    {
        Assert.Equal(expected.Says.StartsWith("proven:", StringComparison.Ordinal), said.StartsWith("proven:", StringComparison.Ordinal));
        Assert.Contains(expected.Says, said, StringComparison.OrdinalIgnoreCase);
    }

    private static string LibrarySays(string[] files)
    {
        try
        {
            return Receipt.Load(files[0]).Verify(Genesis.Load(files[1]), out var problem) is { } proven
                ? FormattableString.Invariant($"proven: {(object?)proven.Time ?? "null":yyyy-MM-dd'T'HH:mm:ss.fff'Z'} {proven.Member?.Name ?? "null"}")
                : problem;
        }
        catch (HotStuffException problem)
        {
            return problem.Message;
        }
    }

    private async Task<string[]> NodeSaysAsync(List<string[]> files)
    {
        var library = new Uri(Path.Combine(Checkout.Root, "samples", "verify-receipt", "index.mjs"));
        await File.WriteAllTextAsync(_directory.File("files.json"), JsonSerializer.Serialize(files));
        await File.WriteAllTextAsync(_directory.File("judge.mjs"), $$"""
            import { readFileSync } from 'node:fs';
            import { verify } from '{{library.AbsoluteUri}}';

            for (const [receipt, genesis] of JSON.parse(readFileSync('files.json'))) {
              try {
                const { time, member } = verify(readFileSync(receipt), readFileSync(genesis));
                console.log(`proven: ${time} ${member && member.name}`);
              } catch ({ message }) {
                console.log(message);
              }
            }
            """);
        var lines = (await NodeProgram.RunInAsync(_directory.Path, "node", "judge.mjs")).Succeeded().TrimEnd().Split('\n');
        Assert.Equal(files.Count, lines.Length);
        return lines;
    }

    /// <summary>Each case gets a folder, so that none sees epochs that another has remembered.</summary>
    private string[] Write(Case one, int number)
    {
        var folder = Directory.CreateDirectory(_directory.File($"case-{number}")).FullName;
        return [Copy($"{one.Receipt}.json", one.InReceipt, "receipt.json"), Copy($"genesis-{one.Genesis}.json", one.InGenesis, "genesis.json")];

        string Copy(string name, string[]? edit, string copy)
        {
            var text = File.ReadAllText(Path.Combine(Folder, name));
            var edited = edit is null ? text : new Regex(edit[0], RegexOptions.Singleline, TimeSpan.FromSeconds(10)).Replace(text, edit[1], 1);
            Assert.True(edit is null || edited != text, $"{one.Name} changes nothing");
            File.WriteAllText(Path.Combine(folder, copy), edited);
            return Path.Combine(folder, copy);
        }
    }

    /// <summary>An edit is a regular expression, and what replaces its first match. A valid receipt says its time and its member.</summary>
    private sealed record Case(string Name, string Receipt, string Genesis, string Says, string[]? InReceipt, string[]? InGenesis);
}
