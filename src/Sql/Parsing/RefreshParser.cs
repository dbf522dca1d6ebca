namespace Picodata.Sql.Parsing;

/// <summary>REFRESH MATERIALIZED VIEW.</summary>
public sealed record RefreshStatement(ObjectName Name, bool IsConcurrent, bool WithNoData) : Statement;

/// <summary>Parses REFRESH MATERIALIZED VIEW.</summary>
internal sealed class RefreshParser(SqlParser sql)
{
    public RefreshStatement Parse(int position)
    {
        sql.ExpectWord("refresh");
        sql.ExpectWord("materialized");
        sql.ExpectWord("view");
        bool isConcurrent = sql.AcceptWord("concurrently"), withNoData = false;
        ObjectName name = sql.ParseObjectName();
        if (sql.AcceptWord("with"))
        {
            withNoData = sql.AcceptWord("no");
            sql.ExpectWord("data");
        }

        return new RefreshStatement(name, isConcurrent, withNoData) { Position = position };
    }
}
