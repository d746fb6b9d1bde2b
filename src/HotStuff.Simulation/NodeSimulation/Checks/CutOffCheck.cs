using HotStuff.Cluster;

namespace HotStuff.NodeSimulation;

/// <summary>Checks that an honest node sends a removed one no commands and no digests of the state, even while it is catching up.</summary>
internal static class CutOffCheck
{
    /// <summary>Only the epochs known at the start count, because what a process has queued before a later one still goes out.</summary>
    public static void Watch(NodeWorld world, SimulatedNode sender, SimulatedProcess process, IEnumerable<Handover> known)
    {
        var latest = known.Select(handover => handover.End.Epoch.Next).DefaultIfEmpty(Epoch.Genesis).Max();
        var epoch = world.Operator.Epochs.ElementAtOrDefault((int)latest.Number);
        var removed = world.Nodes.Where(node => epoch?.HasRemoved(node.Id) == true).ToList();
        if (removed.Count == 0)
            return;
        world.PeerTraffic.Rules.Add(message =>
        {
            if (message.Stream.Owner == process && !sender.IsByzantine && IsConfidential(message.Manifest)
                && removed.Find(node => node.Machine == message.To) is { } recipient)
            {
                if (world.Accomplices.Contains(recipient.Address.Host))
                    world.Count("messages for a removed accomplice");
                else
                    world.Fail(Checks.CutOff, $"{sender.Id} sends {message.Manifest} to the removed {recipient.Id}");
            }

            return false;
        });
    }

    // A removed node may still fetch old blocks. CommittedChain checks which ones it gets.
    private static bool IsConfidential(string manifest) => manifest is Manifests.Proposal or Manifests.ForwardedProposal
        or Manifests.Forward or Manifests.Spread or Manifests.CheckpointShare or Manifests.Checksums;
}
