// Picodata's notice for drivers that route by key. It precedes ParseComplete, has SQLSTATE 00000, and its message is JSON:
//
//   {"type":"PreparedStatementMetadata","query":TEXT,"tier":NAME or null,"dk_meta":[[parameter number, type oid], ...]}
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Types;

namespace Picodata.PgWire;

/// <summary>Formats the notice of <c>pico_query_metadata</c>.</summary>
internal static class MetadataNotice
{
    private static readonly JsonSerializerOptions Format = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <param name="sql">Exactly as the client sent it. Drivers look the metadata up by this text.</param>
    public static Notice Of(string sql, StatementRoute route)
    {
        var message = new JsonObject
        {
            ["type"] = "PreparedStatementMetadata",
            ["query"] = sql,
            ["tier"] = route.Tier,
            ["dk_meta"] = new JsonArray([.. route.Key.Select(parameter => new JsonArray(parameter.Number, parameter.TypeOid))]),
        };
        return new Notice(NoticeSeverity.Notice, SqlStates.SuccessfulCompletion, message.ToJsonString(Format));
    }
}
