using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>The function that the binder puts around a text that is ordered by a language. Fragments call it by its name.</summary>
internal static class CollationFunctions
{
    public const string Collate = "pico_collate";

    public static void Add(FunctionBuilder builder) =>
        builder.Binary(Collate, SqlType.Text, SqlType.Text, SqlType.Collated, (text, locale) =>
            CollatedText.Of(text.AsText, locale.AsText));
}
