using System.Diagnostics;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Laboratory;

/// <content>Replaces replicas as operators do.</content>
internal sealed partial class Saboteur
{
    private async Task<SabotageOutcome> ReplaceAsync(ReplaceAction action, CancellationToken cancellationToken)
    {
        if (cluster.Traitor is { } traitor && traitor.Replica == action.Victim)
            return new SabotageOutcome("not done: it is the Byzantine one");

        var present = (await observer.AskChainAsync(includeDigest: false, cancellationToken)).Configuration;
        var joining = new ReplicaId(present.NextReplica);
        var leaving = cluster.HolderOf(action.Victim);
        var members = MemberKeys.Make(
            present, [.. present.Validators.Where(validator => validator.Replica != leaving)], [(joining, cluster.AddressOf(joining))]);
        ReplicaKeyFile.Save(cluster.Directory.KeyFile(joining), members.Keys[0]);
        foreach (var share in members.Shares)
        {
            var file = cluster.Directory.KeyFile(share.Replica);
            ReplicaKeyFile.Save(RenewedKeyFile.NameOf(file), ReplicaKeyFile.Read(file, present).WithShare(share.Secret));
        }

        var draft = NextEpoch.Draft(present, members.Validators, commitments: members.Commitments);
        foreach (var member in present.Committee.Members.Append(joining))
        {
            using var signer = ReplicaKeyFile.LoadOfAnyEpoch(cluster.Directory.KeyFile(member), present);
            draft = draft.Approve(signer);
        }

        draft.Save(cluster.Directory.EpochFile(joining));
        var joined = cluster.Join(joining);
        await cluster.KillAsync(action.Killed);
        await BeginAsync(draft, cancellationToken);
        cluster.Start(action.Killed);
        await IndependentAsync(draft.Configuration, cancellationToken);
        await cluster.ReplaceAsync(action.Victim, joined);
        await WholeAsync([.. cluster.Genesis.Committee.Members], cancellationToken);
        foreach (var file in members.Shares.Select(share => cluster.Directory.KeyFile(share.Replica)))
            File.Move(RenewedKeyFile.NameOf(file), file, overwrite: true);
        return new SabotageOutcome($"{joining} took the place of {leaving}");
    }

    private async Task BeginAsync(NextEpoch next, CancellationToken cancellationToken)
    {
        var start = Stopwatch.GetTimestamp();
        while ((await observer.AskChainAsync(includeDigest: false, cancellationToken)).Configuration.Epoch < next.Configuration.Epoch)
        {
            if (Stopwatch.GetElapsedTime(start) > WholeBound)
                throw new ProblemException($"epoch {next.Configuration.Epoch.Number} has not begun after {WholeBound.TotalSeconds:0} s");
            await HotStuffClient.ProposeEpochAsync(observer.Options, next, PutBound, cancellationToken);
            await Task.Delay(Interval, cancellationToken);
        }
    }

    /// <summary>Waits until a quorum has a checkpoint of the new epoch, so that former members can stop.</summary>
    private async Task IndependentAsync(EpochConfiguration epoch, CancellationToken cancellationToken)
    {
        var start = Stopwatch.GetTimestamp();
        while (true)
        {
            var status = await observer.AskChainAsync(includeDigest: false, cancellationToken);
            if (status.Replicas.Count(replica => replica?.Checkpoint > status.Epochs?.End?.Statement.Height) >= epoch.Committee.Quorum)
                return;
            if (Stopwatch.GetElapsedTime(start) > WholeBound)
                throw new ProblemException(
                    $"the replicas of epoch {epoch.Epoch.Number} have no checkpoint after {WholeBound.TotalSeconds:0} s");
            await Task.Delay(Interval, cancellationToken);
        }
    }
}
