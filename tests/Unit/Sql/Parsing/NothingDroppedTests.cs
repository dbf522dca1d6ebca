using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Mono.Cecil;
using Picodata.Core;
using Picodata.Sql.Parsing;
using Xunit;

namespace Picodata.Unit.Sql.Parsing;

/// <summary>
/// What a user writes reaches the tree, and what the tree holds is asked for behind the parser.
/// The exceptions stand in dropped.txt, with their reasons.
/// </summary>
public sealed partial class NothingDroppedTests
{
    private static readonly string[] RefusedOrTold =
        ["UnsupportedStatement.What", "Statement.Unused", "GrantStatement.NotDone", "ForeignKeyTarget.Table", "CreateDatabaseStatement.Name", "DropAbsentStatement.Kind"];

    [Fact]
    public void Every_part_of_the_tree_is_read_behind_the_parser()
    {
        using var module = ModuleDefinition.ReadModule(typeof(SqlParser).Assembly.Location);
        using var pluginHost = ModuleDefinition.ReadModule(typeof(PluginHost.PluginRuntime).Assembly.Location);
        IEnumerable<string> read =
            from type in module.GetTypes().Concat(pluginHost.GetTypes())
            where !type.FullName.StartsWith(typeof(SqlParser).Namespace!, StringComparison.Ordinal)
            from method in type.Methods
            where method.HasBody
            from called in method.Body.Instructions.Select(instruction => instruction.Operand).OfType<MethodReference>()
            where called.DeclaringType.Namespace == typeof(SqlParser).Namespace && called.Name.StartsWith("get_", StringComparison.Ordinal)
            select $"{called.DeclaringType.Name}.{called.Name[4..]}";
        AssertListed("unread", SyntaxParts.Declared.Except(read).Select(part => (part, "use it, or refuse it")));
    }

    /// <summary>Each word is left out, and exchanged for another. Where a part is refused, or told to have no effect, its words need not count.</summary>
    [Fact]
    [Trait("speed", "slow")]
    public void Every_word_of_a_statement_reaches_the_tree()
    {
        IEnumerable<string> dialect = File.ReadLines(Beside("dialect.txt")).Where(line => !line.StartsWith('#'));
        IEnumerable<(string, string)> dropped =
            from sql in dialect.Concat(Corpus()).DistinctBy(sql => Constant().Replace(sql, ""))
            let tree = TreeOf(sql)
            where tree is not null && !tree.Exists(part => RefusedOrTold.Contains(part.Part))
            from word in Word().Matches(sql).Where(word => word.Groups["word"].Success).DistinctBy(word => word.Value)
            from other in new[] { "", char.IsDigit(word.Value[0]) ? "1" + word.Value : "other_word" }
            where TreeOf(sql[..word.Index] + other + sql[(word.Index + word.Length)..])?.SequenceEqual(tree) is true
            select (other == "" ? word.Value.ToLowerInvariant() : $"any-word-behind-{Word().Matches(sql[..word.Index]).LastOrDefault()}", $"\"{word.Value}\" in {sql}");
        AssertListed("noise", dropped);
    }

    [Fact]
    public void Every_part_of_the_tree_is_compared_with_PostgreSQL()
    {
        IEnumerable<string> used = Corpus().SelectMany(sql => TreeOf(sql) ?? []).Select(part => part.Part);
        AssertListed("uncompared", SyntaxParts.Declared.Except(used).Select(part => (part, "give it a statement in tests/Compare/corpus")));
    }

    /// <summary>The list names all that was found, and nothing else. <c>Type.*</c> stands for all parts of a type.</summary>
    private static void AssertListed(string list, IEnumerable<(string Name, string Remark)> findings)
    {
        string[] listed = [.. File.ReadLines(Beside("dropped.txt")).Where(line => line.StartsWith(list + ": ", StringComparison.Ordinal)).SelectMany(line => line.Split(' ').Skip(1))];
        (string Name, string Remark)[] found = [.. findings.DistinctBy(one => one.Name)];
        static bool Fits(string entry, string name) => entry == name || entry == name.Split('.')[0] + ".*";
        string[] wrong =
        [
            .. found.Where(one => !listed.Any(entry => Fits(entry, one.Name))).Select(one => $"{one.Name}: {one.Remark}"),
            .. listed.Where(entry => !found.Any(one => Fits(entry, one.Name))).Select(entry => $"{entry}: take it off the list \"{list}\""),
        ];
        Assert.True(wrong.Length == 0, string.Join('\n', wrong));
    }

    private static IEnumerable<string> Corpus() =>
        Directory.GetFiles(Beside("../../../Compare/corpus"), "*.sql").Order(StringComparer.Ordinal).SelectMany(Compare.Script.Read).Select(statement => statement.Sql);

    private static List<(string Part, string Value)>? TreeOf(string sql)
    {
        try
        {
            return SyntaxParts.Of(SqlParser.ParseScript(sql));
        }
        catch (DbException)
        {
            return null;
        }
    }

    private static string Beside(string name, [CallerFilePath] string source = "") => Path.Combine(Path.GetDirectoryName(source)!, name);

    [GeneratedRegex(@"\w?&?'[^']*'|""[^""]*""|--.*|/\*.*\*/|(?<word>\d+\.\d+|\w+)")]
    private static partial Regex Word();

    [GeneratedRegex(@"'[^']*'|\d+")]
    private static partial Regex Constant();
}
