namespace Picodata.Sql.Functions;

/// <summary>The client's own session, as a rented one knows it. A client's session has no such feature.</summary>
internal interface ICarriedSession
{
    /// <summary>
    /// Leaves the round to the home unless it has brought the session's state. That session then has no cursors, temporary tables,
    /// channels or advisory locks, so there is nothing to release.
    /// </summary>
    void Require();
}
