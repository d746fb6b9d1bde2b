using System.CommandLine;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.CommandLine;

/// <content><c>hotstuff kv watch</c>.</content>
internal sealed partial class KvCommand
{
    private sealed class Watch : HostCommand
    {
        private readonly KvCommand _parent;
        private readonly Argument<string> _prefix;
        private readonly Option<string?> _after =
            NewOption.OptionalText("--after", "Starts after the block at this height; by default only new changes are printed", "HEIGHT");
        private readonly Option<int?> _count = NewOption.OptionalInteger("--count", "Exits after this many changes", 1, int.MaxValue);

        public Watch(KvCommand parent, Argument<string> prefix)
            : base("watch", "Prints each change to the keys that start with a prefix: height, put or delete, key and value.")
        {
            (_parent, _prefix) = (parent, prefix);
            Arguments.Add(prefix);
            Add(_after, _count);
        }

        protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
        {
            if (Array.Find([_parent._json, _parent._receipt], arguments.IsGiven) is { } other)
                throw ProblemException.Usage($"{other.Name} cannot be used with watch, because it needs a single result");
            var after = arguments.GetValue(_after) is not { } text ? (Height?)null
                : long.TryParse(text, out var number) && number >= 0 ? new Height(number)
                : throw ProblemException.Usage($"--after is '{text}'; allowed: a height, 0 or more");
            var (prefix, isHex) = (_parent.Key(arguments, _prefix, min: 0), arguments.GetValue(_parent._hex));
            var options = _parent._credentials.AddTo(_parent._replicas.Read(arguments), arguments);
            await using var client = await HotStuffClient.ConnectAsync(options, cancellationToken);
            var watch = new KeyValueWatch(client, prefix, after ?? await KeyValueWatch.NowAsync(client, prefix, cancellationToken));
            Console.Error.WriteLine($"hotstuff: watching after height {watch.Place.Height}");
            for (var left = arguments.GetValue(_count) ?? long.MaxValue; left > 0;)
            {
                var changes = await watch.NextAsync(cancellationToken);
                if (changes is null)
                    watch = await ListAsync(client, prefix, watch.Place.Height, isHex, cancellationToken);
                foreach (var (place, key, value) in (changes ?? []).TakeWhile(_ => left-- > 0))
                    Print(place.Height, value is null ? "delete" : "put", key, value, isHex);
            }

            return ExitCode.Ok;
        }

        /// <summary>
        /// Lists all keys in place of the changes that are no longer available. The watch then resumes from the height before the listing,
        /// so it misses nothing.
        /// </summary>
        private static async Task<KeyValueWatch> ListAsync(
            HotStuffClient client, byte[] prefix, long lost, bool isHex, CancellationToken cancellation)
        {
            var now = await KeyValueWatch.NowAsync(client, prefix, cancellation);
            Console.Error.WriteLine($"hotstuff: the replicas no longer have the changes after height {lost}; all keys follow");
            Console.Out.WriteLine($"{now.Number}\treset");
            for (var scan = KeyValueCommand.ScanPrefix(prefix, int.MaxValue); scan is not null;)
            {
                var answer = KeyValueResult.TryRead((await client.ReadAsync(scan, cancellation)).Result)!;
                foreach (var (key, value) in answer.Entries)
                    Print(now.Number, "put", key.ToArray(), value.ToArray(), isHex);
                scan = KeyValueCommand.ScanRest(scan, answer);
            }

            return new KeyValueWatch(client, prefix, now);
        }

        // Each change is printed as one line, whatever bytes it contains.
        private static void Print(long height, string kind, byte[] key, byte[]? value, bool isHex)
        {
            Console.Out.WriteLine($"{height}\t{kind}\t{Text(key)}{(value is null ? "" : $"\t{Text(value)}")}");

            string Text(byte[] bytes) => isHex ? Convert.ToHexStringLower(bytes) : Printable.Of(bytes);
        }
    }
}
