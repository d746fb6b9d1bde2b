using System.Buffers;
using HotStuff.Client.Wire;
using HotStuff.Consensus;

namespace HotStuff.Cluster.Clients;

/// <content>Epoch notices, handovers and proposals.</content>
public sealed partial class ClientConnection
{
    // Operators propose epochs rarely.
    private const int MaxProposals = 16;

    private readonly Lock _telling = new();
    private bool _followsEpochs;
    private Epoch _told;
    private int _proposals;

    private Committee Committee => _options.Epochs?.Present.Committee ?? _options.Committee;

    private int MaxProposalBytes => _isWelcome && _options.Epochs is not null && _proposals < MaxProposals ? Frame.MaxProposalBytes : 0;

    /// <summary>Announces a new epoch once, if the client supports epochs.</summary>
    internal void TellEpoch(Epoch present)
    {
        lock (_telling)
        {
            if (!_followsEpochs || present <= _told)
                return;
            _told = present;
        }

        TrySend(FrameType.EpochBegan, new EpochBegan { Epoch = (ulong)present.Number });
    }

    private void Greeted(HotStuff.Client.Wire.Hello hello, Epoch told)
    {
        lock (_telling)
            (_followsEpochs, _told) = (hello.FollowsEpochs, told);
    }

    private ClientDisconnect? Handle(FrameType type, ReadOnlySequence<byte> message, ClientEpochs epochs) => type switch
    {
        FrameType.HandoversRequest when Frame.TryParse(Parsers.HandoversRequest, message, out var request) => Tell(request, epochs),
        FrameType.ProposeEpoch when Frame.TryParse(Parsers.ProposeEpoch, message, out var proposal) => Take(proposal, epochs),
        _ => ClientDisconnect.BadMessage,
    };

    private ClientDisconnect? Tell(HandoversRequest request, ClientEpochs epochs)
    {
        TrySend(FrameType.Handovers, epochs.Since(WireValues.Epoch(request.Since)));
        return null;
    }

    private ClientDisconnect? Take(ProposeEpoch proposal, ClientEpochs epochs)
    {
        if (++_proposals > MaxProposals)
            return ClientDisconnect.BadMessage;
        var problem = epochs.Propose(proposal.Change.Memory);
        TrySendSigned(FrameType.EpochProposed, new EpochProposed { Id = proposal.Id, Problem = problem ?? "" });
        return null;
    }
}
