namespace Picodata.Sql.Functions;

/// <summary>The stored function that a call refers to.</summary>
internal interface IStoredCall
{
    /// <summary>As the function declares it.</summary>
    Volatility Volatility { get; }
}
