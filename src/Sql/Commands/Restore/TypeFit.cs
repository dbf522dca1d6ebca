namespace Picodata.Sql.Commands;

/// <summary>
/// Tells whether the stored values of a type of the past mean the same, and are valid, in the type that has its name now.
/// </summary>
internal static class TypeFit
{
    /// <param name="places">The types that the past one is made of are restored or linked already.</param>
    public static bool Fits(TypeRow past, TypeRow present, Relocation places) => past.Kind == present.Kind && past.Kind switch
    {
        TypeKind.Enum =>
            past.Labels.All(label => present.Labels.Any(now => now.Text == label.Text && now.Key.AsSpan().SequenceEqual(label.Key))),
        TypeKind.Domain => places.StoredType(past.Base) == present.Base && past.Modifier == present.Modifier
            && (past.IsNotNull || !present.IsNotNull) && present.Checks.All(check => check.Check.IsNotValid || Proves(past, check.Check)),
        TypeKind.Range => (past.Base, past.Multirange) == (present.Base, present.Multirange),
        _ => past.Attributes.Count <= present.Attributes.Count
            && past.Attributes.Zip(present.Attributes).All(pair => Fits(pair.First, pair.Second, places)),
    };

    private static bool Fits(TypeAttribute past, TypeAttribute present, Relocation places) => past.Name == present.Name
        && (past.Name is null || (places.StoredType(past.Type), past.Modifier) == (present.Type, present.Modifier));

    private static bool Proves(TypeRow past, CheckDef check) =>
        past.Checks.Any(old => old.Check.Text == check.Text && !old.Check.IsNotValid);
}
