using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Picodata.Unit.Structure;

/// <summary>A place where a file names a type that is declared in a folder of a higher layer.</summary>
internal sealed record UpwardUse(string Path, int Line, string Type, string DeclaredIn);

/// <summary>
/// Finds the uses of a higher layer by a lower one. Only identifiers that are spelled like a higher type or extension member are resolved,
/// which is much faster than a compilation. A type that is reached without its name is found where the signature that returns it names it.
/// </summary>
internal sealed class UpwardUses(SourceProject project, string[] order)
{
    private readonly CSharpCompilation compilation = project.Compile();

    public List<UpwardUse> Find()
    {
        Dictionary<string, int> highest = project.Trees
            .SelectMany(tree => tree.GetRoot().DescendantNodes(node => node is not (BlockSyntax or ExpressionSyntax))
                .Select(DeclaredName).OfType<string>().Select(name => (Name: name, Rank: Rank(tree))))
            .GroupBy(declared => declared.Name).ToDictionary(group => group.Key, group => group.Max(declared => declared.Rank));
        return [.. project.Trees.AsParallel().AsOrdered().SelectMany(tree => Find(tree, highest))];
    }

    private static string? DeclaredName(SyntaxNode node) => node switch
    {
        BaseTypeDeclarationSyntax type => type.Identifier.Text,
        PropertyDeclarationSyntax { Parent: ExtensionBlockDeclarationSyntax } property => property.Identifier.Text,
        MethodDeclarationSyntax { Parent: ExtensionBlockDeclarationSyntax } method => method.Identifier.Text,
        DelegateDeclarationSyntax type => type.Identifier.Text,
        MethodDeclarationSyntax { ParameterList.Parameters: [var first, ..] } method when first.Modifiers.Any(SyntaxKind.ThisKeyword) =>
            method.Identifier.Text,
        _ => null,
    };

    private IEnumerable<UpwardUse> Find(SyntaxTree tree, Dictionary<string, int> highest)
    {
        int rank = Rank(tree);
        SemanticModel model = compilation.GetSemanticModel(tree);
        foreach (SyntaxToken token in tree.GetRoot().DescendantTokens())
        {
            if (token.IsKind(SyntaxKind.IdentifierToken) && highest.GetValueOrDefault(token.Text, -1) > rank
                && TypeOf(token.Parent!, model) is { } type
                && type.DeclaringSyntaxReferences.Select(part => part.SyntaxTree).FirstOrDefault(other => Rank(other) > rank) is { } higher)
            {
                yield return new UpwardUse(
                    tree.FilePath, tree.GetLineSpan(token.Span).StartLinePosition.Line + 1, type.Name, higher.FilePath);
            }
        }
    }

    /// <summary>A part of a partial class counts as a use of its other parts.</summary>
    private static INamedTypeSymbol? TypeOf(SyntaxNode node, SemanticModel model)
    {
        SymbolInfo found = model.GetSymbolInfo(node);
        return (node is SimpleNameSyntax ? found.Symbol ?? found.CandidateSymbols.FirstOrDefault() : model.GetDeclaredSymbol(node)) switch
        {
            INamedTypeSymbol type => type,
            IMethodSymbol { IsExtensionMethod: true } method => method.ContainingType,
            { ContainingType.IsExtension: true } member => member.ContainingType.ContainingType,
            _ => null,
        };
    }

    private int Rank(SyntaxTree tree) => Array.IndexOf(order, SourceProject.TopFolder(tree.FilePath)) is >= 0 and var rank
        ? rank
        : throw new InvalidOperationException($"the folder of {tree.FilePath} has no layer: add it to the list in Layers.cs");
}
