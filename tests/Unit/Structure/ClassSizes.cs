using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Picodata.Unit.Structure;

/// <summary>Measures the classes, structs and records of a project over all their files.</summary>
internal sealed class ClassSizes(SourceProject project)
{
    private readonly ILookup<string, TypeDeclarationSyntax> parts = project.Trees
        .SelectMany(tree => tree.GetRoot().DescendantNodes(node => node is not (BlockSyntax or ExpressionSyntax)))
        .OfType<TypeDeclarationSyntax>().ToLookup(NameOf);

    /// <summary>The lines of a nested type also count for the type around it.</summary>
    public IEnumerable<(string Name, int Size)> WithMoreLinesThan(int limit) =>
        parts.Select(type => (Name: type.Key, Size: type.Sum(LinesOf))).Where(type => type.Size > limit);

    /// <summary>
    /// Counts the instance fields that the compiler makes: declared ones, auto-properties and captured primary-constructor parameters.
    /// A record without methods is exempt: its fields are the columns of a row or a set of options, and no code depends on their mix.
    /// </summary>
    public IEnumerable<(string Name, int Size)> WithMoreFieldsThan(int limit)
    {
        CSharpCompilation compilation = project.Compile();
        return parts.Where(type => type.Sum(MostFieldsOf) > limit && !type.All(IsPlainData))
            .Select(type => (Name: type.Key, Size: FieldsOf(compilation, type.First())))
            .Where(type => type.Size > limit);
    }

    private static string NameOf(TypeDeclarationSyntax part) => string.Join(
        '.', part.AncestorsAndSelf().OfType<TypeDeclarationSyntax>().Reverse().Select(type => $"{type.Identifier.Text}{ArityOf(type)}"));

    private static string ArityOf(TypeDeclarationSyntax type) => type.Arity == 0 ? "" : $"`{type.Arity}";

    private static int LinesOf(TypeDeclarationSyntax part)
    {
        FileLinePositionSpan span = part.SyntaxTree.GetLineSpan(part.Span);
        return span.EndLinePosition.Line - span.StartLinePosition.Line + 1;
    }

    private static bool IsPlainData(TypeDeclarationSyntax part) =>
        part is RecordDeclarationSyntax && !part.Members.OfType<MethodDeclarationSyntax>().Any();

    /// <summary>An upper bound from the syntax alone. It spares most types the slow search for captured parameters.</summary>
    private static int MostFieldsOf(TypeDeclarationSyntax part) =>
        (part.ParameterList?.Parameters.Count ?? 0) + part.Members.OfType<PropertyDeclarationSyntax>().Count()
        + part.Members.OfType<BaseFieldDeclarationSyntax>().Sum(fields => fields.Declaration.Variables.Count);

    private static int FieldsOf(CSharpCompilation compilation, TypeDeclarationSyntax part) =>
        compilation.GetSemanticModel(part.SyntaxTree).GetDeclaredSymbol(part)!.GetMembers()
            .Count(member => member is IFieldSymbol or IEventSymbol && !member.IsStatic);
}
