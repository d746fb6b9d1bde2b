using Akka.Actor;
using HotStuff.Client;
using HotStuff.Cluster;
using HotStuff.Configuration;

namespace HotStuff.NodeSimulation;

/// <summary>The epochs and address notices of a hostile member.</summary>
internal sealed class HostileDrafts(NodeWorld world, SimulatedNode node, SimulatedProcess process)
{
    private const int FirstPort = 10_000;

    private static readonly TimeSpan AnswerBound = TimeSpan.FromSeconds(1);

    private readonly List<ReplicaSigner> _guestKeys = [];
    private readonly List<ReplicaAddress> _listening = [];

    private Dice Dice => process.Machine.Dice;

    private EpochConfiguration Current => world.Operator.Current;

    /// <summary>Does what needs no other owner. The member hears of each change in time to do this just before it.</summary>
    public Task ActAloneAsync() => process.Run(async () =>
    {
        await process.Delay(TimeSpan.FromMilliseconds(50));
        if (world.Plan.Tactics.HasFlag(Tactics.Guests))
            await InviteGuestsAsync();
        if (world.Plan.Tactics.HasFlag(Tactics.Notices))
            await SignNoticesAsync();
    });

    /// <summary>Tells the replicas that the member's own replica is at this address.</summary>
    public Task AnnounceAsync(ReplicaAddress address) => process.Run(async () => await HotStuffClient.ExchangeAddressesAsync(
        world.OptionsOf(process), [Sign(node.Keys[^1], address, process.Time.GetUtcNow())], AnswerBound));

    /// <summary>If the owners approve an extreme limit, the chain must keep working, and they must be able to undo it.</summary>
    public async Task ProposeLimitsAsync()
    {
        var usual = Current.Limits;
        var extreme = Dice.Pick(
        [
            usual with { MaxBlockCommands = Extreme("maxBlockCommands") }, usual with { MaxBlockBytes = Extreme("maxBlockBytes") },
            usual with { MaxCommandBytes = Extreme("maxCommandBytes") }, usual with { ClientWindow = Extreme("clientWindow") },
            usual with { MaxSessions = Extreme("maxSessions") }, usual with { SnapshotBlocks = Extreme("snapshotBlocks") },
            usual with { SnapshotBytes = Extreme("snapshotBytes") }, usual with { MaxResultBytes = Extreme("maxResultBytes") },
        ]);
        if (Approved(() => NextEpoch.Draft(Current, limits: extreme), wanted: NextEpoch.Draft(Current)) is not { } draft)
            return;
        var changed = $"{extreme}".Split(", ").Except($"{usual}".Split(", "), StringComparer.Ordinal);
        await world.Operator.ChangeAsync($"the limits of {node.Id}, with {string.Join(", ", changed)}", draft);
        await world.Workload.WorkAsync(world.Operator.Process, blocks: 8);
        await world.Operator.ChangeAsync("the usual limits", NextEpoch.Draft(Current, limits: usual));

        int Extreme(string name) => Dice.Chance(500) ? ProtocolLimits.Ranges[name].Min : ProtocolLimits.Ranges[name].Max;
    }

    /// <summary>Submits an approved change with more approvals, from the member's replica and then as a client.</summary>
    public Task SubmitPaddedAsync(NextEpoch approved, ProtocolLimits limits) => process.Run(async () =>
    {
        var invented = approved.Approvals.Select(approval => approval with { Signature = new Signature(process.RandomBytes(64)) });
        // An unsorted list would be rejected as malformed.
        var approvals = approved.Approvals.Concat(invented).Append(approved.Approvals[0]).OrderBy(approval => approval.Signer);
        var padded = new NextEpoch(approved.Configuration, [.. approvals]);
        node.WithPeers(peers =>
        {
            foreach (var link in peers.Links.Where(link => link.IsUp))
            {
                foreach (var frame in WireEncoder.Encode(new Forward(link.Own, node.Id, [padded.ToChange(limits)]), limits))
                    link.Target.Tell(frame, ActorRefs.NoSender);
                world.Count("padded changes");
            }
        });
        await process.Delay(AnswerBound);
        await HotStuffClient.ProposeEpochAsync(world.OptionsOf(process), padded, AnswerBound);
    });

    private static NextEpoch? TryDraft(Func<NextEpoch> draft)
    {
        try
        {
            return draft();
        }
        catch (ConfigurationProblemException)
        {
            // The replicas apply the same rules.
            return null;
        }
    }

    private NextEpoch? Approved(Func<NextEpoch> draft, NextEpoch wanted)
    {
        var approved = TryDraft(draft) is { } valid && world.Operator.Approves(valid, wanted) ? valid : null;
        world.Count(approved is null ? "extreme drafts rejected" : "extreme drafts approved");
        return approved;
    }

    private async Task InviteGuestsAsync()
    {
        var numbers = Enumerable.Range(Current.NextReplica, Dice.Pick([1, 12, 12, 40]));
        var keys = (Dice.Chance(150) ? [EpochRules.MaxReplica] : numbers).Select(i => world.Operator.NewKeys(new ReplicaId(i))).ToList();
        var guests = keys.Select((own, i) => Operator.Describe(own) with { Address = AddressOfGuest(i) });
        var limits = Dice.Chance(300) ? Current.Limits with { MaxBlockBytes = ProtocolLimits.Ranges["maxBlockBytes"].Max } : null;
        if (TryDraft(() => NextEpoch.Draft(Current, [.. Current.Validators, .. guests], limits: limits)) is not { } draft)
            return;
        world.Note($"{node.Id} submits a draft with {keys.Count} replicas of its own");
        _guestKeys.Add(keys[0]);
        // The guests approve too, which must not count.
        draft = keys.Take(3).Append(node.Keys[^1]).Aggregate(draft, (approved, signer) => approved.Approve(signer));
        var answers = await HotStuffClient.ProposeEpochAsync(world.OptionsOf(process), draft, AnswerBound);
        if (answers.Any(answer => answer.IsReached))
            world.Count("guests drafted", keys.Count);
    }

    private async Task SignNoticesAsync()
    {
        var addresses = new[] { Operator.AddressOf(Current.NextReplica), world.Nodes[Dice.Below(world.Plan.Replicas)].Address };
        var time = process.Time.GetUtcNow().AddYears(Dice.Pick([0, 10, 10]));
        // A false address cuts the member's own replica off, which would end most of its other tactics.
        var notices = _guestKeys.TakeLast(2).Select(keys => Sign(keys, Dice.Chance(700) ? AddressOfGuest(0) : Dice.Pick(addresses), time))
            .Concat(node.Keys.Select(keys => Sign(keys, Dice.Chance(800) ? node.Address : Dice.Pick(addresses), time)));
        await HotStuffClient.ExchangeAddressesAsync(world.OptionsOf(process), [.. notices], AnswerBound);
    }

    private AddressNotice Sign(ReplicaSigner keys, ReplicaAddress address, DateTimeOffset time)
    {
        world.Note($"the owner of {node.Id} signs that {keys.Replica} is at {address.Host} in {time.Year}");
        world.Count("hostile notices");
        if (keys.Replica == node.Id && address.Host != node.Address.Host)
            world.Accomplices.Add(address.Host);
        return AddressNotice.Create(keys, world.Genesis.ChainId, address, time);
    }

    /// <summary>An address on the member's machine at which something accepts a replica's connections.</summary>
    private ReplicaAddress AddressOfGuest(int position)
    {
        while (_listening.Count <= position)
        {
            var port = FirstPort + (5 * _listening.Count);
            var address = new ReplicaAddress($"{process.Machine.Address}", new ReplicaPorts(port, port + 1, port + 2, port + 3, port + 4));
            _listening.Add(address);
            _ = world.Network.Listen(process, address.Ports.Consensus).AcceptAsync(
                (stream, _) => world.Launch(process, () => new IdleLink((SimulatedStream)stream).HoldAsync(address)), default);
        }

        return _listening[position];
    }
}
