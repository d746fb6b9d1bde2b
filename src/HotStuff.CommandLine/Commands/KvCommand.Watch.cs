using System.CommandLine;
using HotStuff.Client;
using HotStuff.StateMachine;

namespace HotStuff.CommandLine;

/// <content><c>hotstuff kv watch</c>.</content>
internal sealed partial class KvCommand
{
    private sealed class Watch : HostCommand
    {
        private readonly KvCommand _parent;
        private readonly Argument<string> _prefix;
        private readonly Option<string?> _after = NewOption.OptionalText(
            "--after", "Starts after this position, or the block at this height; by default only new changes are printed", "POSITION");
        private readonly Option<bool> _positions =
            NewOption.Flag("--positions", "Prints the position of each change in place of its height, to resume with --after");
        private readonly Option<int?> _count = NewOption.OptionalInteger("--count", "Exits after this many changes", 1, int.MaxValue);

        public Watch(KvCommand parent, Argument<string> prefix)
            : base("watch", "Prints each change to the keys that start with a prefix: height, put or delete, key and value.")
        {
            (_parent, _prefix) = (parent, prefix);
            Arguments.Add(prefix);
            Add(_after, _positions, _count);
        }

        protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
        {
            if (Array.Find<Option>([_parent._json, _parent._receipt, _parent._since], arguments.IsGiven) is { } other)
                throw ProblemException.Usage($"{other.Name} cannot be used with watch, because it needs a single result");
            var after = arguments.GetValue(_after) is not { } text ? (WatchPosition?)null
                : WatchPosition.TryParse(text)
                    ?? throw ProblemException.Usage($"--after is '{text}'; allowed: a height, 0 or more, or a position from --positions");
            var prefix = _parent.Key(arguments, _prefix, min: 0);
            using var pipe = Terminal.OpenOutputPipe();
            var output = new Output(pipe, arguments.GetValue(_parent._hex), arguments.GetValue(_positions));
            var options = _parent._credentials.Read(_parent._replicas, arguments) with { ExpectsKeyValueStore = true };
            await using var client = await HotStuffClient.ConnectAsync(options, cancellationToken);
            var watch = after is { } given
                ? new KeyValueWatch(client, prefix, given)
                : new KeyValueWatch(client, prefix, await KeyValueWatch.NowAsync(client, prefix, cancellationToken));
            var start = after ?? new(watch.Place, History: 0);
            Console.Error.WriteLine($"hotstuff: watching after {(start.Place.Position == int.MaxValue ? "height" : "position")} {start}");
            try
            {
                await FollowAsync(client, prefix, watch, start, arguments.GetValue(_count) ?? long.MaxValue, output, cancellationToken);
                return ExitCode.Ok;
            }
            catch (OtherHistoryException problem)
            {
                throw new ProblemException(
                    $"the watch is on another history: {problem.Message}. The chain may have been restored from a backup; "
                    + "discard what the watch has printed, start again with --after 0 --positions, and resume from those positions",
                    problem);
            }
        }

        private static async Task FollowAsync(
            HotStuffClient client,
            byte[] prefix,
            KeyValueWatch watch,
            WatchPosition position,
            long count,
            Output output,
            CancellationToken cancellation)
        {
            for (var left = count; left > 0;)
            {
                output.RequireReader();
                var changes = await watch.NextAsync(cancellation);
                if (changes is null)
                {
                    Console.Error.WriteLine(
                        $"hotstuff: the replicas no longer have the changes after height {watch.Place.Height}; all keys follow");
                    watch = await ListAsync(client, prefix, position, output, cancellation);
                }

                foreach (var (place, history, key, value) in (changes ?? []).TakeWhile(_ => left-- > 0))
                {
                    position = new WatchPosition(place, history);
                    output.Print(place.Height, position, key, value);
                }
            }
        }

        /// <summary>
        /// Lists all keys in place of the changes that are no longer available. The watch then resumes from the height before the listing,
        /// so it misses nothing. The lines have the lost position, so a watch that resumes from one of them gets the whole listing again.
        /// </summary>
        private static async Task<KeyValueWatch> ListAsync(
            HotStuffClient client, byte[] prefix, WatchPosition lost, Output output, CancellationToken cancellation)
        {
            var now = await KeyValueWatch.NowAsync(client, prefix, cancellation);
            output.PrintReset(now.Number, lost);
            for (var scan = KeyValueCommand.ScanPrefix(prefix, int.MaxValue); scan is not null;)
            {
                var answer = KeyValueResult.TryRead((await client.ReadAsync(scan, cancellation)).Result)!;
                foreach (var (key, value) in answer.Entries)
                    output.Print(now.Number, lost, key.ToArray(), value.ToArray());
                scan = KeyValueCommand.ScanRest(scan, answer);
            }

            return new KeyValueWatch(client, prefix, now);
        }

        /// <summary>Prints each change as one line, whatever bytes it contains.</summary>
        private sealed class Output(Pipe? pipe, bool isHex, bool hasPositions)
        {
            /// <summary>Ends a watch whose reader has exited, even if no further change comes.</summary>
            public void RequireReader()
            {
                if (pipe is { IsBroken: true })
                    throw new ProblemException("standard output: its reader has closed it");
            }

            public void Print(long height, WatchPosition position, byte[] key, byte[]? value) =>
                Line(height, position, value is null ? $"delete\t{Text(key)}" : $"put\t{Text(key)}\t{Text(value)}");

            public void PrintReset(long height, WatchPosition position) => Line(height, position, "reset");

            private void Line(long height, WatchPosition position, string rest)
            {
                var line = hasPositions ? $"{position}\t{rest}" : $"{height}\t{rest}";
                try
                {
                    if (pipe is null)
                        Console.Out.WriteLine(line);
                    else
                        pipe.Write(StandardStreams.Utf8.GetBytes(line + Environment.NewLine));
                }
                catch (IOException problem)
                {
                    throw new ProblemException($"standard output: cannot write: {problem.Message}", problem);
                }
            }

            private string Text(byte[] bytes) => isHex ? Convert.ToHexStringLower(bytes) : Printable.Of(bytes);
        }
    }
}
