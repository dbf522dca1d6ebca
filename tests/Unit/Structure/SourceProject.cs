using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Picodata.Unit.Structure;

/// <summary>The parsed source of one project in src. The path of a tree is relative to the project's folder.</summary>
internal sealed class SourceProject
{
    private const string ImplicitUsings = """
        global using System;
        global using System.Collections.Generic;
        global using System.IO;
        global using System.Linq;
        global using System.Threading;
        global using System.Threading.Tasks;
        """;

    private static readonly CSharpParseOptions Language = new(LanguageVersion.Latest);

    private readonly string name;

    public SourceProject(string root, string name)
    {
        this.name = name;
        string folder = Path.Combine(root, "src", name);
        Trees =
        [
            .. Directory.EnumerateFiles(folder, "*.cs", SearchOption.AllDirectories).Select(file => Path.GetRelativePath(folder, file))
                .Where(path => TopFolder(path) is not ("bin" or "obj")).Order(StringComparer.Ordinal).AsParallel().AsOrdered()
                .Select(path => CSharpSyntaxTree.ParseText(File.ReadAllText(Path.Combine(folder, path)), Language, path)),
        ];
    }

    public IReadOnlyList<SyntaxTree> Trees { get; }

    /// <summary>The first folder of a path. It is empty for a file at the top of the project.</summary>
    public static string TopFolder(string path) => path[..Math.Max(path.IndexOf('/'), 0)];

    /// <summary>Resolves names against the assemblies of the test program. Source generators do not run.</summary>
    public CSharpCompilation Compile()
    {
        IEnumerable<MetadataReference> references = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(path => !Path.GetFileName(path).Equals($"Picodata.{name}.dll", StringComparison.Ordinal))
            .Select(path => MetadataReference.CreateFromFile(path));
        return CSharpCompilation.Create(
            name, [.. Trees, CSharpSyntaxTree.ParseText(ImplicitUsings, Language)], references,
            new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, allowUnsafe: true));
    }
}
