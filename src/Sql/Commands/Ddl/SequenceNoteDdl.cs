using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>Stores <see cref="SequenceNotes"/>.</summary>
internal static class SequenceNoteDdl
{
    /// <summary>While a member runs an older version nothing is kept.</summary>
    public static void Put(this SequenceNotes notes, DdlContext context, uint sequenceId)
    {
        string key = CatalogKey.SequenceNotes.With(sequenceId);
        if (notes == SequenceNotes.None || !context.MembersKnow(ClusterFeature.SequenceNotes))
        {
            context.Writer.Delete(SystemSpaces.Schema, RowBuilder.Key(key));
        }
        else
        {
            context.Writer.Put(SystemSpaces.Schema, RowBuilder.Key(key),
                new RowBuilder(2).Text(key).Array(2).Number(notes.Type?.Oid ?? 0).TextOrNil(notes.Comment).Row());
        }
    }
}
