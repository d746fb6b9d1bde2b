using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff kv</c>: reads and writes the replicated key-value store.</summary>
internal sealed partial class KvCommand : HostCommand
{
    private const int DefaultScanLimit = 100;

    private readonly CurrentReplicas _replicas = new();
    private readonly CredentialOptions _credentials = new();
    private readonly Option<string?> _json = CommonOptions.Json();
    private readonly Option<string?> _receipt = NewOption.OptionalText(
        "--receipt", "Writes a signed receipt to a file, which anyone can check with hotstuff verify", "FILE");
    private readonly Option<string?> _proof = NewOption.OptionalText(
        "--proof", "Reads the value as of the replicas' latest common checkpoint, and writes a proof of it to a file", "FILE");
    private readonly Option<int?> _since = NewOption.OptionalInteger(
        "--since-epoch", "Shortens a receipt or proof for a verifier that knows this epoch", 0, int.MaxValue);
    private readonly Option<double?> _wait = NewOption.OptionalSeconds(
        "--wait",
        "With --proof: waits this long for a checkpoint that includes all earlier writes, and sends reads to keep the chain advancing",
        0.1,
        86400);
    private readonly Option<bool> _hex = NewOption.Flag(
        "--hex", "Accepts and prints keys and values in hexadecimal, for data that is not UTF-8");
    private readonly Option<bool> _raw = NewOption.Flag("--raw", "Adds no line end, so that a file or pipe gets exactly the value");
    private readonly Option<string> _read = NewOption.Choice("--read", "The read consistency", "linearizable", "linearizable", "stale");

    public KvCommand()
        : base("kv", "Reads and writes the key-value store of a running cluster. Keys and values are literal, and -- ends the options.")
    {
        _replicas.AddTo(this);
        Add([.. _credentials.All, _json, _receipt, _since, _hex]);
        foreach (var option in Options)
            option.Recursive = true;

        var key = new Argument<string>("KEY") { Description = "The key, as UTF-8" };
        var value = new Operand("VALUE", "--value-file", "The value");
        var expected = new Operand("EXPECTED", "--expected-file", "The expected current value");
        var delta = new Argument<long>("DELTA") { Description = "The amount to add", DefaultValueFactory = _ => 1, CustomParser = Delta };
        var prefix = new Argument<string>("PREFIX") { Description = "The key prefix", DefaultValueFactory = _ => "" };
        var limit = NewOption.Integer(
            "--limit", "The maximum number of entries to print", DefaultScanLimit, 1, KeyValueCommand.MaxScanEntries);

        var from = NewOption.OptionalText("--from", "The first key to print", "KEY");

        Add(new Operation(this, "get", "Prints a key's value.", [key], [_read, _raw, _proof, _wait],
            a => KeyValueCommand.Get(Key(a, key))));
        Add(new Operation(this, "put", "Sets a key's value.", [key, value.Text], [value.File],
            a => KeyValueCommand.Put(Key(a, key), Values(a, value)[0])));
        Add(new Operation(this, "delete", "Removes a key.", [key], [], a => KeyValueCommand.Delete(Key(a, key))));
        Add(new Operation(this, "cas", "Compare-and-swap: sets a key's value if it currently equals EXPECTED.",
            [key, expected.Text, value.Text], [expected.File, value.File], a =>
            {
                var values = Values(a, expected, value);
                return KeyValueCommand.CompareAndSwap(Key(a, key), values[0], values[1]);
            }));
        Add(new Operation(this, "incr", "Adds DELTA to a key's value and prints the sum; a missing key counts as 0.", [key, delta], [],
            a => KeyValueCommand.Increment(Key(a, key), a.GetValue(delta))));
        Add(new Operation(this, "scan", "Prints the entries whose keys start with a prefix, in order.", [prefix], [from, limit, _read],
            a => KeyValueCommand.ScanPrefix(
                Key(a, prefix, min: 0), Key(a, from.Name, a.GetValue(from) ?? "", min: 0), a.GetValue(limit))));
        Add(new Watch(this, prefix));
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff kv put greeting hello",
        "hotstuff kv get greeting --read stale",
        "hotstuff kv put settings --value-file settings.json",
        "hotstuff kv incr visits 1",
        "hotstuff kv scan gre --from greeting --limit 10",
        "hotstuff kv watch orders/ --count 10",
        "hotstuff kv put colour green --receipt receipt.json",
        "hotstuff kv get colour --proof proof.json --wait 60s",
        "hotstuff kv put orders/1 tea --client-key alice.key --grant alice.grant",
        "hotstuff kv put --dir ./local minus -- --1",
    ];

    protected override Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken) =>
        throw ProblemException.Usage(
            $"kv needs an operation; allowed: {string.Join(", ", Subcommands.Select(command => command.Name))}");

    private byte[] Key(ParseResult arguments, Argument<string> argument, int min = 1) =>
        Key(arguments, argument.Name, arguments.GetRequiredValue(argument), min);

    private byte[] Key(ParseResult arguments, string name, string text, int min)
    {
        var bytes = Bytes(arguments, name, text);
        return bytes.Length >= min && bytes.Length <= KeyValueCommand.MaxKeyBytes
            ? bytes
            : throw ProblemException.Usage($"{name} has {bytes.Length} bytes; allowed: {min} to {KeyValueCommand.MaxKeyBytes}");
    }

    /// <summary>Reads each operand from its file. The arguments, in their order, supply the others.</summary>
    private byte[][] Values(ParseResult arguments, params Operand[] operands)
    {
        var texts = new Queue<string>(operands.Select(operand => arguments.GetValue(operand.Text)).OfType<string>());
        if (texts.Count + operands.Count(operand => arguments.IsGiven(operand.File)) != operands.Length)
        {
            var needed = operands.Select(operand => $"either {operand.Text.Name} or {operand.File.Name}");
            throw ProblemException.Usage($"{arguments.CommandResult.Command.Name} needs {string.Join(", and ", needed)}");
        }

        return Array.ConvertAll(operands, operand => arguments.GetValue(operand.File) is { } path
            ? FileBytes(arguments, operand.File.Name, path)
            : Bytes(arguments, operand.Text.Name, texts.Dequeue()));
    }

    private byte[] FileBytes(ParseResult arguments, string option, string path)
    {
        var isHex = arguments.GetValue(_hex);
        var file = ValueFile.Read(option, path, IStateStore.MaxValueBytes * (isHex ? 2 : 1));
        try
        {
            return isHex ? Convert.FromHexString(BoundedFile.TextOf(file).Trim()) : file;
        }
        catch (FormatException)
        {
            throw ProblemException.Usage($"the content of {option} is not hexadecimal; without --hex, it is stored as it is");
        }
    }

    private byte[] Bytes(ParseResult arguments, string name, string text) =>
        arguments.GetValue(_hex) ? FromHex(name, text) : Encoding.UTF8.GetBytes(text);

    private static byte[] FromHex(string name, string text)
    {
        try
        {
            return Convert.FromHexString(text);
        }
        catch (FormatException)
        {
            throw ProblemException.Usage($"{name} is '{text}'; allowed with --hex: two hexadecimal digits for each byte");
        }
    }

    private static long Delta(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        if (!long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var delta))
            result.AddError($"DELTA is '{text}'; allowed: a whole number of 64 bits");
        return delta;
    }

    /// <summary>A value that is given either as an argument or in a file.</summary>
    private sealed class Operand(string name, string option, string description)
    {
        public Argument<string?> Text { get; } = new(name) { Description = $"{description}, as UTF-8", Arity = ArgumentArity.ZeroOrOne };

        public Option<string?> File { get; } = NewOption.FileOrPipe(option, $"Reads {name} from a file or a pipe; - for standard input");
    }

    private sealed class Operation : HostCommand
    {
        private readonly KvCommand _parent;
        private readonly bool _reads;
        private readonly Func<ParseResult, byte[]> _command;

        public Operation(
            KvCommand parent, string name, string description, Argument[] arguments, Option[] options, Func<ParseResult, byte[]> command)
            : base(name, description)
        {
            _parent = parent;
            _command = command;
            _reads = options.Contains(parent._read);
            foreach (var argument in arguments)
                Arguments.Add(argument);
            Add(options);
        }

        protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
        {
            CommonOptions.RequireWritable(arguments, _parent._json);
            if (IsStale(arguments) && arguments.GetValue(_parent._receipt) is not null)
                throw ProblemException.Usage("--receipt needs an ordered command; use it with --read linearizable");
            CommonOptions.RequireWritable(arguments, _parent._receipt);
            if (ProofFile(arguments) is not null && arguments.GetValue(_parent._receipt) is not null)
                throw ProblemException.Usage("--proof and --receipt cannot be combined; use one of them");
            if (ProofFile(arguments) is not null)
                CommonOptions.RequireWritable(arguments, _parent._proof);
            else if (Options.Contains(_parent._wait) && arguments.IsGiven(_parent._wait))
                throw ProblemException.Usage("--wait can only be used with --proof");
            if (arguments.IsGiven(_parent._since) && (ProofFile(arguments) ?? arguments.GetValue(_parent._receipt)) is null)
                throw ProblemException.Usage("--since-epoch can only be used with --receipt or --proof");
            // A read of standard input cannot be cancelled, so an interruption abandons it.
            var command = await Task.Run(() => _command(arguments), cancellationToken).WaitAsync(cancellationToken);
            var options = _parent._credentials.Read(_parent._replicas, arguments) with { ExpectsKeyValueStore = true };
            await using var client = await HotStuffClient.ConnectAsync(options, cancellationToken);
            var result = await AskAllAsync(client, command, arguments, cancellationToken);

            var isHex = arguments.GetValue(_parent._hex);
            await JsonReport.WriteAsync(arguments.GetValue(_parent._json), Report(result, isHex), cancellationToken);
            var isRaw = Options.Contains(_parent._raw) && arguments.GetValue(_parent._raw);
            Print(result, isHex, isRaw, hasReceipt: arguments.GetValue(_parent._receipt) is not null);
            return Problem(result, isHex) is { } problem ? throw new ProblemException(problem) : ExitCode.Ok;
        }

        /// <summary>Collects all pages of results of a scan. Replicas return at most 64 KiB at a time.</summary>
        private async Task<KeyValueResult> AskAllAsync(
            HotStuffClient client, byte[] command, ParseResult arguments, CancellationToken cancellation)
        {
            var entries = new List<KeyValueEntry>();
            while (true)
            {
                var answer = KeyValueResult.TryRead(await AskAsync(client, command, arguments, cancellation))
                    ?? throw new ProblemException(
                        "the replicas' response is not from a key-value store; do they run another state machine?");
                entries.AddRange(answer.Entries);
                // A receipt covers only one command.
                if (arguments.GetValue(_parent._receipt) is not null || KeyValueCommand.ScanRest(command, answer) is not { } rest)
                    return answer with { Entries = entries };
                command = rest;
            }
        }

        private async Task<ReadOnlyMemory<byte>> AskAsync(
            HotStuffClient client, byte[] command, ParseResult arguments, CancellationToken cancellation)
        {
            var since = new Epoch(arguments.GetValue(_parent._since) ?? 0);
            try
            {
                return ProofFile(arguments) is { } proof
                    ? await ReadCheckpointAsync(client, command, proof, since, arguments.GetValue(_parent._wait), cancellation)
                    : arguments.GetValue(_parent._receipt) is { } receipt ? await ProveAsync(client, command, receipt, since, cancellation)
                    : !_reads ? await WriteAsync(client, command, cancellation)
                    : IsStale(arguments) ? (await client.QueryAsync(command, cancellation)).Result
                    : (await client.ReadAsync(command, cancellation)).Result;
            }
            catch (HotStuffClientException exception) when (exception.Reason == ClientFailure.CommandTooLarge)
            {
                throw ProblemException.Usage($"with its key and value, {exception.Message}");
            }
        }

        private bool IsStale(ParseResult arguments) => _reads && arguments.GetValue(_parent._read) == "stale";

        private string? ProofFile(ParseResult arguments) => Options.Contains(_parent._proof) ? arguments.GetValue(_parent._proof) : null;

        /// <summary>Saves the proof and encodes the value as the result of a get.</summary>
        private static async Task<ReadOnlyMemory<byte>> ReadCheckpointAsync(
            HotStuffClient client, byte[] get, string file, Epoch since, double? wait, CancellationToken cancellation)
        {
            var proven = wait is { } seconds
                ? await Checkpoints.ReadNextAsync(client, get, TimeSpan.FromSeconds(seconds), cancellation)
                : await Checkpoints.ReadLastAsync(client, get, cancellation);
            proven.Proof.Since(since).Save(file);
            Console.Error.WriteLine($"hotstuff: as it was at height {proven.Height.Number}");
            return proven.Value is { } value
                ? (byte[])[(byte)KeyValueStatus.Value, .. value.Span]
                : (byte[])[(byte)KeyValueStatus.NotFound];
        }

        private static async Task<ReadOnlyMemory<byte>> ProveAsync(
            HotStuffClient client, byte[] command, string file, Epoch since, CancellationToken cancellation)
        {
            var proven = await client.SubmitWithReceiptAsync(command, cancellation);
            proven.Receipt.Since(since).Save(file);
            return proven.Result;
        }

        private static async Task<ReadOnlyMemory<byte>> WriteAsync(HotStuffClient client, byte[] command, CancellationToken cancellation) =>
            await client.SubmitAsync(command, cancellation) is { Status: CommandStatus.Executed } result
                ? result.Result
                : throw new ProblemException(
                    "the command was executed, but the replicas no longer have its result: read the key to see what it is now");

        private object Report(KeyValueResult result, bool isHex)
        {
            return new
            {
                Operation = Name,
                Status = result.Status.ToString(),
                Value = result.Status is KeyValueStatus.Value or KeyValueStatus.Mismatch ? Text(result.Value) : null,
                Entries = result.Status == KeyValueStatus.Entries
                    ? result.Entries.Select(entry => new { Key = Text(entry.Key), Value = Text(entry.Value) }).ToArray()
                    : null,
                result.HasMore,
            };

            // Escaping keeps invalid UTF-8 distinguishable.
            string Text(ReadOnlyMemory<byte> bytes) =>
                isHex ? Convert.ToHexStringLower(bytes.Span)
                : Utf8.IsValid(bytes.Span) ? Encoding.UTF8.GetString(bytes.Span)
                : Printable.Of(bytes.Span, keepsLines: true);
        }

        private static void Print(KeyValueResult result, bool isHex, bool isRaw, bool hasReceipt)
        {
            using var output = Terminal.OpenRawOutput();
            var encoding = Console.Out.Encoding;
            var (tab, end) = (encoding.GetBytes("\t"), encoding.GetBytes(isRaw ? "" : Environment.NewLine));
            if (result.Status == KeyValueStatus.Ok)
                output.Write([.. encoding.GetBytes("ok"), .. end]);
            if (result.Status == KeyValueStatus.Value)
                output.Write([.. Bytes(result.Value, keepsLines: true), .. end]);
            foreach (var entry in result.Entries)
                output.Write([.. Bytes(entry.Key, keepsLines: false), .. tab, .. Bytes(entry.Value, keepsLines: false), .. end]);
            if (!result.HasMore)
                return;
            var bound = hasReceipt ? "a receipt covers at most --limit entries and 64 KiB"
                : result.Entries.Count < KeyValueCommand.MaxScanEntries ? "--limit N shows more of them"
                : "--limit is at its maximum";
            Console.Error.WriteLine($"hotstuff: there are more entries; --from KEY continues at a key, and {bound}");

            // A file or a pipe gets the raw bytes, and a terminal gets printable text.
            byte[] Bytes(ReadOnlyMemory<byte> bytes, bool keepsLines) =>
                isHex ? encoding.GetBytes(Convert.ToHexStringLower(bytes.Span))
                : Console.IsOutputRedirected ? bytes.ToArray()
                : encoding.GetBytes(Printable.Of(bytes.Span, keepsLines));
        }

        private static string Shown(ReadOnlySpan<byte> value, bool isHex) => isHex ? Convert.ToHexStringLower(value) : Printable.Of(value);

        private static string? Problem(KeyValueResult result, bool isHex) => result.Status switch
        {
            KeyValueStatus.NotFound => "the key has no value",
            KeyValueStatus.Mismatch => $"the value is '{Shown(result.Value.Span, isHex)}', not the expected one",
            KeyValueStatus.NotANumber => "the key's value is not a number",
            KeyValueStatus.Overflow => "the sum does not fit 64 bits",
            KeyValueStatus.QuotaExceeded => StorageLedger.Refusal,
            KeyValueStatus.BadCommand => "the replicas do not understand this command; do they run another state machine or version?",
            _ => null,
        };
    }
}

/// <summary>Reads the value of a key at a checkpoint, with its proof.</summary>
internal static class Checkpoints
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    public static async Task<ProvenValue> ReadLastAsync(HotStuffClient client, byte[] get, CancellationToken cancellation)
    {
        try
        {
            return await client.ReadWithProofAsync(get.AsMemory(1), cancellation);
        }
        catch (HotStuffClientException none) when (none.Reason == ClientFailure.NoCheckpoint)
        {
            throw new ProblemException($"{none.Message}; --wait 1m waits for the first one", none);
        }
    }

    /// <summary>Waits for a checkpoint that covers all earlier commands, and reads from it.</summary>
    public static async Task<ProvenValue> ReadNextAsync(HotStuffClient client, byte[] get, TimeSpan bound, CancellationToken cancellation)
    {
        var (time, start) = (TimeProvider.System, TimeProvider.System.GetTimestamp());
        await client.ReadAsync(get, cancellation);
        var written = (await client.QueryAsync(get, cancellation)).Height;
        while (time.GetElapsedTime(start) < bound)
        {
            try
            {
                if (await client.ReadWithProofAsync(get.AsMemory(1), cancellation) is var proven && proven.Height >= written)
                    return proven;
            }
            catch (HotStuffClientException none) when (none.Reason == ClientFailure.NoCheckpoint)
            {
                // Keep waiting for the first checkpoint.
            }

            // An idle chain produces no blocks and so no checkpoints. Ordered reads keep it producing blocks.
            var round = time.GetTimestamp();
            while (time.GetElapsedTime(round) < Interval)
                await client.ReadAsync(get, cancellation);
        }

        var height = (await client.QueryAsync(get, cancellation)).Height;
        throw new ProblemException(
            $"no checkpoint within {bound.TotalSeconds:0} s; "
            + $"the chain advanced from height {written.Number} to {height.Number} meanwhile, so try again with a longer --wait");
    }
}
