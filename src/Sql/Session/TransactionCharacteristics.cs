using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>The modes of one transaction.</summary>
/// <param name="IsolationName">As SHOW prints it: <c>read committed</c>.</param>
internal readonly record struct TransactionCharacteristics(string IsolationName, bool IsReadOnly, bool IsDeferrable)
{
    public IsolationLevel Isolation => IsolationName switch
    {
        "serializable" => IsolationLevel.Serializable,
        "repeatable read" => IsolationLevel.RepeatableRead,
        _ => IsolationLevel.ReadCommitted,
    };
}
