using System.Diagnostics;
using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.PgWire;

/// <summary>The span of one statement, with the attributes of OpenTelemetry's conventions for databases.</summary>
internal static class StatementSpan
{
    /// <param name="parent">Null when the statement is not traced. The default begins a new trace.</param>
    public static Activity? Begin(ActivityContext? parent, string sql, string database, int processId)
    {
        if (parent is not { } context)
        {
            return null;
        }

        StatementShape shape = StatementShape.Of(sql);
        return Traces.Begin(shape.Operation, ActivityKind.Server, context)
            ?.SetTag("db.system.name", "picodata")
            .SetTag("db.namespace", database)
            .SetTag("db.operation.name", shape.Operation)
            .SetTag("db.query.text", shape.Text)
            .SetTag("picodata.session.pid", processId);
    }
}
