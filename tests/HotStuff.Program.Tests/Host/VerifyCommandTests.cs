using System.Text;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Crypto.Tests;
using HotStuff.StateMachine;

namespace HotStuff.Host.Tests;

/// <summary>What an auditor reads in the receipts of commands that a hostile client has crafted.</summary>
public sealed class VerifyCommandTests
{
    private static readonly (byte[] Command, byte[] Result, string Shown)[] TypedRequests =
    [
        ([3, .. Call("Get", """{"name":"a"}""")], [0, .. new byte[8], .. "7"u8], """Get {"name":"a"} -> 7"""),
        (Command(1, "Pay", """{"cents":9007199254740993}"""), [0, .. "null"u8], """Pay {"cents":9007199254740993} -> null"""),
        (Command(2, "Pay", "{\r\n  \"to\" : \"\\\" a\\\\\" }"), [11, 0, .. "1"u8], """Pay {"to":"\" a\\"} -> 1"""),
        (Command(2, "Pay", "{\"to\":\"\u0430lpha\u202e    x\"}"), [0, .. "1"u8], """Pay {"to":"\u0430lpha\u202e \u0020 \u0020x"} -> 1"""),
        (Command(2, """Pay {"cents":9}""", "1"), [11, 2], "\"Pay {\\\"cents\\\":9}\" 1 -> NO EFFECT: not understood"),
        (Command(2, "Pay", "{}"), [1, .. "Low\n  result 1"u8], "Pay {} -> NO EFFECT: refused \"Low\\x0a \\x20result 1\""),
        (Command(2, "Pay", "{}"), [4, .. new byte[8]], "Pay {} -> NO EFFECT: too late"),
    ];

    [Fact]
    public void A_typed_request_is_shown_decoded() =>
        Assert.All(TypedRequests, request => Assert.Equal(request.Shown, Shown(request.Command, request.Result)));

    [Fact]
    public void A_long_member_does_not_hide_the_other_members() => Assert.EndsWith(
        "\"cents\":1} -> 1",
        Shown(Command(1, "Pay", $$"""{"note":"{{new string('x', 5000)}}","cents":1}"""), [0, .. "1"u8]),
        StringComparison.Ordinal);

    [Fact]
    public void Different_commands_of_the_key_value_store_never_look_alike()
    {
        Assert.Equal("put \"a b\" c -> ok", Shown(KeyValueCommand.Put("a b"u8, "c"u8), [0]));
        Assert.Equal("put a \"b c\" -> ok", Shown(KeyValueCommand.Put("a"u8, "b c"u8), [0]));
        Assert.Equal("put a b, if it has no value -> ok", Shown(KeyValueCommand.PutIfAbsent("a"u8, "b"u8), [0]));
        Assert.Equal("put a \"b, if it has no value\" -> ok", Shown(KeyValueCommand.Put("a"u8, "b, if it has no value"u8), [0]));
        Assert.Equal("get \"\\x1b\" -> value \"\\\\x1b\"", Shown(KeyValueCommand.Get([0x1b]), [1, .. "\\x1b"u8]));
        Assert.Equal("scan from a before b, limit 0 -> no entries; there are more", Shown(KeyValueCommand.ScanPrefix("a"u8, 0), [2, 1]));
    }

    [Fact]
    public void Bytes_that_fit_both_state_machines_are_read_only_as_the_user_says()
    {
        var command = Command(1, "Pay", "{}");
        byte[] result = [1, .. "Low"u8];

        Assert.Contains("choose with --state-machine", ReceiptWords.Of(command, result, null)[0].Text, StringComparison.Ordinal);
        Assert.Equal(Shown(command, result, "other"), Shown(command, result));
        Assert.Equal("Pay {} -> NO EFFECT: refused Low", Shown(command, result, "typed"));
        Assert.EndsWith("Pay{}\" -> value Low", Shown(command, result, "kv"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_chain_that_names_its_state_machine_decides_the_reading()
    {
        var command = Command(1, "Pay", "{}");
        byte[] result = [1, .. "Low"u8];

        Assert.Contains(("result", "NO EFFECT: refused Low"), ReceiptWords.Of(command, result, null, "ledger"));
        Assert.Contains(("result", "value Low"), ReceiptWords.Of(command, result, null, "kv"));
        Assert.Throws<ProblemException>(() => ReceiptWords.Of(command, result, "kv", "ledger"));
    }

    [Fact]
    public void A_command_is_not_decoded_for_a_state_machine_that_its_result_does_not_match()
    {
        // A typed service does not understand a put. The store takes a typed query for a delete.
        Assert.Equal(("shown as", "bytes"), ReceiptWords.Of(KeyValueCommand.Put("a"u8, "b"u8), (byte[])[2], null)[0]);
        Assert.Equal("delete \"\\x03Get{}\" -> ok", Shown([3, .. Call("Get", "{}")], [0]));
    }

    [NodeFact]
    [Trait("Run", "long")]
    public async Task Both_verifiers_print_the_same_for_typed_requests()
    {
        using var directory = new TemporaryDirectory();
        // Both verifiers must derive the same chain id from a list of owners and a first version.
        var limits = ChainOptions.Default.Limits with { Owners = new([new(new string('a', 64), "alpha", [new string('b', 64)], [new(0)])]) };
        var (genesis, keys) = KeyGenerator.Create("audit", 1, new() { Limits = limits, StateMachineVersion = 2 });
        var (genesisFile, receipt) = (directory.File("genesis.json"), directory.File("receipt.json"));
        genesis.Save(genesisFile);
        ReplicaKeyFile.Save(directory.File("replica.key"), keys[0]);
        using var signer = ReplicaKeyFile.Load(directory.File("replica.key"), genesis);

        foreach (var (command, result, _) in TypedRequests)
        {
            Save(command, result);
            var lines = ReceiptWords.Of(command, result, null).Select(line => $"  {line.What,-11}{line.Text}");
            Assert.Equal(lines, (await NodeAsync()).TrimEnd().Split('\n').Skip(1));
        }

        Save(Command(1, "Pay", "{}"), [1, .. "Low"u8]);
        Assert.Contains("they fit both", await NodeAsync(), StringComparison.Ordinal);
        Assert.Contains("NO EFFECT: refused Low", await NodeAsync("typed"), StringComparison.Ordinal);
        var verified = await Tool.RunAsync("verify", receipt, "--genesis", genesisFile, "--state-machine", "typed");
        Assert.Contains("NO EFFECT: refused Low", verified.Succeeded(), StringComparison.Ordinal);

        void Save(byte[] command, byte[] result) => ReceiptOf(genesis, signer, command, result).Save(receipt);

        async Task<string> NodeAsync(params string[] machine) =>
            (await NodeProgram.RunAsync("samples/verify-receipt/verify.mjs", [receipt, genesisFile, .. machine])).Succeeded();
    }

    [NodeFact]
    [Trait("Run", "long"), Trait("Stage", "manual")]
    public async Task Both_verifiers_reject_a_receipt_with_a_duplicate_key()
    {
        using var directory = new TemporaryDirectory();
        var (genesis, keys) = KeyGenerator.Create("audit", 1);
        var (receipt, genesisFile) = (directory.File("receipt.json"), directory.File("genesis.json"));
        using var signer = keys[0].CreateSigner();
        ReceiptOf(genesis, signer, Command(1, "Pay", "{}"), [0, .. "7"u8]).Save(receipt);
        genesis.Save(genesisFile);
        var signed = await File.ReadAllTextAsync(receipt);

        await File.WriteAllTextAsync(receipt, $$"""{"answer":["\u003a\":\\",{"receipt":1}],"receipt":{{signed}}}""");
        (await NodeAsync()).Succeeded();

        // A parser that keeps the first of two values would read the result 8.
        await File.WriteAllTextAsync(receipt, $$"""{"r\u0065sult":"0038",{{signed[1..]}}""");
        Assert.NotEqual(0, (await Tool.RunAsync("verify", receipt, "--genesis", genesisFile)).ExitCode);
        Assert.Contains("it has a duplicate key", (await NodeAsync()).FailedWith(1), StringComparison.Ordinal);

        Task<ProcessResult> NodeAsync() => NodeProgram.RunAsync("samples/verify-receipt/verify.mjs", [receipt, genesisFile]);
    }

    [NodeFact]
    [Trait("Run", "long"), Trait("Stage", "manual")]
    public async Task The_sample_verifier_reads_a_receipt_as_the_chain_names_its_state_machine()
    {
        using var directory = new TemporaryDirectory();
        var (genesis, keys) = KeyGenerator.Create("audit", 1, new() { Limits = ChainOptions.Default.Limits with { StateMachine = "ledger" } });
        string[] files = [directory.File("receipt.json"), directory.File("genesis.json")];
        using var signer = keys[0].CreateSigner();
        ReceiptOf(genesis, signer, Command(1, "Pay", "{}"), [1, .. "Low"u8]).Save(files[0]);
        genesis.Save(files[1]);
        // Windows tools add byte order marks.
        await File.WriteAllTextAsync(files[0], await File.ReadAllTextAsync(files[0]), Encoding.UTF8);
        await File.WriteAllTextAsync(files[1], await File.ReadAllTextAsync(files[1]), Encoding.Unicode);

        var verified = await NodeProgram.RunAsync("samples/verify-receipt/verify.mjs", files);

        Assert.Contains("NO EFFECT: refused Low", verified.Succeeded(), StringComparison.Ordinal);
    }

    [NodeFact]
    [Trait("Run", "long")]
    public async Task A_verifier_that_has_accepted_the_end_of_an_epoch_rejects_every_change_to_it()
    {
        using var directory = new TemporaryDirectory();
        var (genesis, keys) = KeyGenerator.Create("audit", 1);
        using var signer = keys[0].CreateSigner();
        var first = EpochChain.Of(genesis);
        var second = first.EndAt(new Height(5), NextEpoch.Draft(first.Latest), [signer]);
        ReceiptOf(genesis, signer, Command(1, "Pay", "{}"), [0, .. "7"u8], second, height: 8).Save(directory.File("receipt.json"));
        genesis.Save(directory.File("genesis.json"));
        var library = new Uri(Path.Combine(Checkout.Root, "samples", "verify-receipt", "index.mjs"));
        await File.WriteAllTextAsync(directory.File("partner.mjs"), $$"""
            import { readFileSync } from 'node:fs';
            import { verify } from '{{library.AbsoluteUri}}';

            const [receipt, genesis] = ['receipt.json', 'genesis.json'].map(file => JSON.parse(readFileSync(file)));
            console.log(verify(receipt, genesis).result);
            // The end's height, its signature and the next epoch's file. The second attempt meets whatever the first has left.
            for (const at of [34, 34, 110, 110, -3, -3]) {
              const end = Buffer.from(receipt.handovers[0], 'hex');
              end[(at + end.length) % end.length] ^= 1;
              try {
                verify({ ...receipt, handovers: [end.toString('hex')] }, genesis);
              } catch ({ message }) {
                console.log(message);
              }
            }
            """);

        var lines = (await NodeProgram.RunInAsync(directory.Path, "node", "partner.mjs")).Succeeded().TrimEnd().Split('\n');

        Assert.Equal(["7", .. Enumerable.Repeat("not proven: the end of epoch 0 is not signed by a quorum of that epoch", 6)], lines);
    }

    internal static Receipt ReceiptOf(Genesis genesis, ReplicaSigner signer, byte[] command, byte[] result, EpochChain? epochs = null, long height = 1)
    {
        epochs ??= EpochChain.Of(genesis);
        var content = new ReceiptContent(
            genesis.ChainId, epochs.Latest.Epoch, new Height(height), new ClientId(1), 1, command, result, [], [.. epochs.Since(Epoch.Genesis)]);
        var signature = new ReceiptSignature(new ReplicaId(0), [], [], default);
        return new Receipt(content with { Signatures = [signature with { Signature = signer.Sign(content.StatementOf(signature)) }] });
    }

    internal static byte[] Call(string name, string json) => [(byte)name.Length, .. Encoding.UTF8.GetBytes(name + json)];

    internal static byte[] Command(byte kind, string name, string json) => [kind, .. new byte[16 + 8], .. Call(name, json)];

    private static string Shown(byte[] command, byte[] result, string? machine = null) => string.Join(
        " -> ", ReceiptWords.Of(command, result, machine).Where(line => line.What is "command" or "result").Select(line => line.Text));
}
