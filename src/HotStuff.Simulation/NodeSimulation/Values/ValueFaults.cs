using HotStuff.Client;
using HotStuff.PrivateValues;
using HotStuff.StateMachine;

namespace HotStuff.NodeSimulation;

/// <summary>Injects the faults of a <see cref="ValuePlan"/> that are not properties of a link.</summary>
internal sealed class ValueFaults(NodeWorld world, ValueWorkload workload, ValuePlan plan, Dice dice)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(300);

    public void Start()
    {
        for (var kills = plan.Has(ValueFault.Kills) ? dice.Between(2, 6) : 0; kills > 0; kills--)
            During(Kill);
        if (plan.Has(ValueFault.FullDisk))
            During(_ => FillDisk(workload.Hosts[1]));
        if (plan.Has(ValueFault.LostFiles))
            During(LoseFiles);
        if (plan.Has(ValueFault.SecondHost) && dice.Chance(400))
            During(_ => SwitchOff(workload.Hosts.First(host => host.Replica is null)));
        if (plan.Has(ValueFault.Flood))
            During(_ => Flood(workload.Hosts[3].Running));
        if (plan.Has(ValueFault.Intruders))
        {
            Intrude(new GrantTerms("alice"), replica: dice.Pick([1, 99]), isRevoked: false);
            Intrude(new GrantTerms("service"), replica: 98, isRevoked: true);
        }
    }

    /// <summary>Begins a fault at a random time, and gives it a duration.</summary>
    private void During(Action<TimeSpan> begin)
    {
        var fault = PlannedFault.Draw(dice, ValuePlan.Fault, world.Plan.Healed);
        world.Agenda.Schedule(fault.From, () => begin(fault.Duration));
    }

    private void Kill(TimeSpan duration)
    {
        world.Count("hosts killed");
        if (dice.Chance(400))
            dice.Pick(workload.Hosts).DieWhileWriting(dice.Between(1, 8));
        else
            world.Agenda.Schedule(duration, dice.Pick(workload.Hosts).ShutDown());
    }

    private void FillDisk(SimulatedHost host)
    {
        var disk = host.Backup is { } backup && dice.Chance(300) ? backup : host.Disk;
        world.Note($"the {(disk == host.Disk ? "disk" : "backup")} of {host.Name} is full");
        world.Count("full disks of hosts");
        disk.IsFull = true;
    }

    private void LoseFiles(TimeSpan duration)
    {
        var host = dice.Pick(workload.Hosts);
        if (dice.Chance(500))
        {
            world.Note($"the backup of {host.Name} is away");
            host.IsBackupAway = true;
            world.Agenda.Schedule(duration, () => host.IsBackupAway = false);
            return;
        }

        world.Agenda.Schedule(duration, host.ShutDown());
        world.Note($"{host.Name} loses its directory");
        world.Count("lost directories");
        host.Disk.Lose();
    }

    private void SwitchOff(SimulatedHost host)
    {
        world.Note($"{host.Name} is switched off");
        host.IsSwitchedOff = true;
        world.Agenda.Schedule(TimeSpan.Zero, host.ShutDown());
    }

    /// <summary>Delta asks alpha for its values as fast as it can.</summary>
    private void Flood(RunningHost? delta)
    {
        var end = world.Agenda.Now + TimeSpan.FromSeconds(1.5);
        for (var i = 0; delta is not null && i < 16; i++)
        {
            world.Launch(delta.Process, async () =>
            {
                for (; world.Agenda.Now < end; await delta.Process.Delay(TimeSpan.FromMilliseconds(5)))
                {
                    if (workload.Secrets.FirstOrDefault(secret => secret is { Sender.Name: "alpha", Value: not null }) is { } secret)
                        await GetsAsync(delta.Holder, workload.Hosts[3].Member.Id, secret);
                    world.Count("requests of a flood");
                }
            });
        }
    }

    /// <summary>A client of beta publishes a contact, and asks for beta's values.</summary>
    private void Intrude(GrantTerms terms, int replica, bool isRevoked)
    {
        var beta = workload.Hosts[1].Member;
        var client = workload.NewClient(terms.Name, process => world.Operator.Grant(process, beta.Name, terms));
        var link = new ValueLink(workload.Links, client.Process);
        var holder = new Holder(client.Raw, new ValueDisk(() => default, (_, _) => { }), link)
        {
            // Without a proof, it claims to be release 0.7.0.
            Grants = dice.Chance(700) ? new HostGrants((ReconnectingClient)client.Raw, hasReplica: true) : null,
        };
        var publication = new PublishPrivateContact(new Contact(Port: 1, link.Fingerprint, replica));
        world.Launch(client.Process, async () =>
        {
            await workload.PersistAsync(client.Process, () => holder.Chain.SendAsync(publication, default));
            if (isRevoked)
                await RevokeAsync(client, beta);
            for (var known = isRevoked ? workload.Secrets.Count : 0; !world.IsHealed; await client.Process.Delay(Pause))
            {
                if (!isRevoked)
                    await Workload.TryAsync(() => holder.Chain.SendAsync(publication, default));
                var last = workload.Secrets.Skip(known).LastOrDefault(one => one.Value is not null && one.Readers.Contains(beta.Id));
                if (last is null)
                    continue;
                world.Count("requests of intruders");
                if (await GetsAsync(holder, beta.Id, last))
                    world.Fail(Checks.OnlyReadersHold, $"beta's {(isRevoked ? "revoked host" : "ordinary client")} has got {last}");
            }
        });
    }

    private async Task RevokeAsync(SimulatedClient client, ListedOwner member)
    {
        var options = client.Options with
        {
            Credentials = world.Operator.Grant(client.Process, member.Name, new GrantTerms("admin", ClientRights.Administer)),
        };
        await using var administrator = new ReconnectingClient(options);
        var revocation = RightsCommand.Revoke(client.Options.Credentials!.Grant.ClientKey.Span);
        await workload.PersistAsync(client.Process, () => administrator.SubmitAsync(revocation).AsTask());
    }

    private async Task<bool> GetsAsync(Holder asker, string reader, Secret secret)
    {
        if (workload.Hosts.First(host => host.Member.Id == secret.Sender.Id).Running?.Holder.Network is not ValueLink sender)
            return false;
        try
        {
            var source = new Source(secret.Sender.Id, secret.Sender.Name, new Contact(Port: 1, sender.Fingerprint));
            var request = new FetchRequest(reader, secret.Sender.Id, [secret.Value!.Id]);
            await using var response = await asker.FetchAsync(source, request, CancellationToken.None);
            var isPresent = new byte[1];
            await response.ReadExactlyAsync(isPresent);
            return isPresent[0] == 1;
        }
        catch (Exception failure) when (failure is TransferException or IOException)
        {
            return false;
        }
    }
}
