using HotStuff.PrivateValues;
using HotStuff.Typed;

namespace Invoices;

// Commands and rows are public, so they have the amount, but only a commitment to the document.
public sealed record SendInvoice(Guid Id, long Cents, string Reference, PrivateValue Document) : ICommand<Invoice>;
public sealed record PayInvoice(string Sender, Guid Id) : ICommand<Invoice>;
public sealed record DeclineInvoice(string Sender, Guid Id) : ICommand<Invoice>;
public sealed record SellInvoice(string Sender, Guid Id, string Buyer) : ICommand<Invoice>;
public sealed record GetInvoice(string Sender, Guid Id) : IQuery<InvoiceStatus>;
public sealed record ListUnpaid(string? Cursor = null) : IQuery<TablePage<Invoice>>;

public sealed record Invoice(Guid Id, string Payer, long Cents, string Reference, PrivateValue Document, InvoiceState State, string Payee);
public sealed record InvoiceStatus(Invoice Invoice, PrivateValueStatus Document);

public enum InvoiceState { Unpaid, Paid, Declined }

public enum InvoiceProblem { Invalid, NotFound, NotEntitled, IdInUse, NotDelivered, AlreadySettled }

/// <summary>Members send each other invoices, whose documents only the payee and the payer hold.</summary>
public sealed class InvoiceBook : TypedStateMachine
{
    private static readonly TableIndex<string, Invoice> Unpaid =
        new("unpaid", invoice => invoice.State == InvoiceState.Unpaid ? invoice.Payer : null);
    private readonly Table<(string Sender, Guid Id), Invoice> _invoices = new("invoices", Unpaid);
    private readonly PrivateValueTable _documents = new();

    public override string StateMachineName => "invoice-book";

    private string Member => Caller!.Owner;

    public Invoice Apply(SendInvoice send)
    {
        // The replicas have checked that the caller has shared this document, with these readers.
        Refuse(send.Document.Readers.Length != 1, InvoiceProblem.Invalid, "the document's only reader must be the payer");
        Refuse(send.Cents < 1 || send.Reference.Length > 100, InvoiceProblem.Invalid);
        var invoice = new Invoice(send.Id, send.Document.Readers[0], send.Cents, send.Reference, send.Document, InvoiceState.Unpaid, Member);
        if (!_invoices.TryGetValue((Member, send.Id), out var earlier))
            return _invoices[(Member, send.Id)] = invoice;
        Refuse(earlier with { State = InvoiceState.Unpaid, Payee = Member } != invoice, InvoiceProblem.IdInUse);
        return earlier;
    }

    public Invoice Apply(PayInvoice pay)
    {
        var (invoice, document) = Query(new GetInvoice(pay.Sender, pay.Id));
        // A commitment does not prove that the payer has received the document.
        var isDelivered = !document.IsErased && document.Holders.Contains(invoice.Payer);
        Refuse(invoice.State == InvoiceState.Unpaid && !isDelivered, InvoiceProblem.NotDelivered);
        return Settle(invoice, InvoiceState.Paid);
    }

    public Invoice Apply(DeclineInvoice decline)
    {
        var invoice = Settle(Query(new GetInvoice(decline.Sender, decline.Id)).Invoice, InvoiceState.Declined);
        _documents.Erase(invoice.Document);
        return invoice;
    }

    public Invoice Apply(SellInvoice sell)
    {
        var (invoice, buyer) = (Query(new GetInvoice(sell.Sender, sell.Id)).Invoice, FindChainOwner(sell.Buyer)?.Id);
        Refuse(invoice.Payee != Member, InvoiceProblem.NotEntitled);
        Refuse(buyer is null || buyer == invoice.Payer || invoice.State != InvoiceState.Unpaid, InvoiceProblem.Invalid);
        Refuse(_documents.StatusOf(invoice.Document).IsErased, InvoiceProblem.NotDelivered);
        _documents.Revoke(invoice.Document, Member);
        _documents.Grant(invoice.Document, buyer);
        return _invoices[(invoice.Document.Sender, invoice.Id)] = invoice with { Payee = buyer };
    }

    public InvoiceStatus Query(GetInvoice get)
    {
        // A member that has left is known only by its id.
        var sender = FindChainOwner(get.Sender)?.Id ?? get.Sender;
        Refuse(!_invoices.TryGetValue((sender, get.Id), out var invoice), InvoiceProblem.NotFound);
        Refuse(Member != sender && Member != invoice.Payer && Member != invoice.Payee, InvoiceProblem.NotEntitled);
        return new InvoiceStatus(invoice, _documents.StatusOf(invoice.Document));
    }

    public TablePage<Invoice> Query(ListUnpaid list) => _invoices.By(Unpaid).EqualTo(Member).ToPage(100, list.Cursor);

    private Invoice Settle(Invoice invoice, InvoiceState state)
    {
        Refuse(invoice.Payer != Member, InvoiceProblem.NotEntitled);
        Refuse(invoice.State != InvoiceState.Unpaid && invoice.State != state, InvoiceProblem.AlreadySettled);
        return _invoices[(invoice.Document.Sender, invoice.Id)] = invoice with { State = state };
    }
}
