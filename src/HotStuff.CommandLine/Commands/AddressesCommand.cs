using System.CommandLine;
using HotStuff.Client;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff addresses</c>: writes new addresses into the genesis file, which every node, command and client reads.</summary>
internal sealed class AddressesCommand : HostCommand
{
    private readonly Option<string> _genesis = NewOption.Text("--genesis", "The chain's genesis file", "genesis.json", "FILE");
    private readonly MoveOption _moves = new();
    private readonly Option<string?> _out = NewOption.OptionalText("--out", "The new genesis file, which may replace the old one", "FILE");

    public AddressesCommand()
        : base("addresses", "Writes a copy of the genesis file with new addresses, for nodes, commands and applications. Works offline.") =>
        Add(_genesis, _moves.Option, _moves.Open, _out);

    public override IReadOnlyList<string> Examples =>
        ["hotstuff addresses --genesis genesis.json --move 0=e.example,1=f.example,2=g.example,3=h.example:22000 --out moved.json"];

    protected override Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var given = _moves.Read(arguments);
        if (given.IsEmpty)
            throw ProblemException.Usage($"{_moves.Option.Name} is missing; allowed: new hosts, such as 0=e.example,1=f.example");
        var file = arguments.GetValue(_out) ?? throw ProblemException.Usage($"{_out.Name} is missing; allowed: the new genesis file");
        CommonOptions.RequireWritable(_out, file);
        var genesis = Genesis.Load(arguments.GetRequiredValue(_genesis));
        var (epoch, moves) = (EpochChain.TrustedBy(genesis).Latest, genesis.Moves.Then(given));
        _moves.CheckHosts(arguments, EpochMemory.KnownTo(genesis).Latest.Terms, genesis.Moves, given.Hosts);
        genesis.With(moves).Save(file);

        Console.Out.WriteLine($"{file}: chain {genesis.Chain}, id {genesis.ChainId}; use it in place of the genesis file");
        foreach (var (replica, entry) in moves.Replicas.Zip(moves.Entries))
        {
            Console.Out.WriteLine(epoch.FindNode(replica) is { } node
                ? $"{replica}: {moves.Apply(node).Address.Describe()}"
                : $"{replica}: not in epoch {epoch.Epoch.Number}, the last one in the file; {entry} applies if a later epoch has it");
        }

        if (!moves.Replicas.Any(epoch.Committee.Contains))
            Console.Out.WriteLine($"If no replica of epoch {epoch.Epoch.Number} remains, readers also need the current epoch's file.");
        return Task.FromResult(ExitCode.Ok);
    }
}
