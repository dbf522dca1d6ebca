namespace Picodata.Sql;

/// <summary>Which instance of a replicaset should run a direct statement. These are the values of <c>read_preference</c>.</summary>
public enum Reader
{
    Leader,

    /// <summary>A replica, if there is one.</summary>
    Replica,

    /// <summary>The client's own instance if it has the rows, and otherwise a replica.</summary>
    Any,
}
