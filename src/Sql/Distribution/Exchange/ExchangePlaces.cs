namespace Picodata.Sql;

/// <summary>The replicasets that exchange rows for a statement, in the statement's moment.</summary>
/// <param name="Names">The home is the first, if it is among them. A place's number is its index here.</param>
/// <param name="PlaceOfBucket">For each bucket, from the first, the number of the place that receives its rows.</param>
public sealed record ExchangePlaces(IReadOnlyList<string> Names, ushort[] PlaceOfBucket);
