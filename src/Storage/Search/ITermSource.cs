namespace Picodata.Storage;

/// <summary>Defines a search index: it tells the terms of each row. One thread at a time calls <see cref="AddTerms"/>.</summary>
public interface ITermSource
{
    uint SpaceId { get; }

    /// <summary>The name of the index, for messages.</summary>
    string Name { get; }

    /// <summary>Sources with equal identities give the same terms for the same row. They share one index.</summary>
    object Identity { get; }

    /// <summary>The fields on which the terms depend.</summary>
    IReadOnlyList<int> Fields { get; }

    void AddTerms(ReadOnlySpan<byte> row, ITermSink terms);
}

/// <summary>Takes the terms of one row. A term may be added more than once.</summary>
public interface ITermSink
{
    /// <param name="term">An empty term makes the row a candidate of every search.</param>
    void Add(ReadOnlySpan<byte> term);
}
