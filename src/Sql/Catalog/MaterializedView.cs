using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>
/// Makes a table a materialized view. Storage, sharding, backups and restores treat it as any other table, but only REFRESH writes it.
/// Stored in <see cref="TableExtras"/> as [text, is populated].
/// </summary>
/// <param name="Text">The query, stored as that of a view is.</param>
internal sealed record MaterializedView(string Text, bool IsPopulated)
{
    public static MaterializedView Read(ref MsgPackReader reader)
    {
        reader.ReadArrayHead();
        return new MaterializedView(reader.ReadString(), reader.ReadBoolean());
    }

    public void Write(MsgPackWriter row)
    {
        row.WriteArrayHead(2);
        row.WriteString(Text);
        row.WriteBoolean(IsPopulated);
    }

    /// <summary>The query in the form that the code for the dependencies of views works with.</summary>
    public ViewDef QueryOf(TableDef table) => new()
    {
        Oid = table.Oid,
        Schema = table.Schema,
        SchemaOid = table.SchemaOid,
        Name = table.Name,
        StoredName = table.StoredName,
        Owner = table.Owner,
        Columns = [.. table.Columns.Where(column => !column.IsHidden)],
        Text = Text,
        Table = table,
    };
}
