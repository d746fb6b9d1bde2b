namespace Invoices;

/// <summary>The body of a request to a member's own API. It has the private document, so it must never become a command.</summary>
public sealed record NewInvoice(string Payer, long Cents, string Reference, string Document, DateTimeOffset EraseAt);
