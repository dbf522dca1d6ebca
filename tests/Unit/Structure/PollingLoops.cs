using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Picodata.Unit.Structure;

/// <summary>
/// Finds hand-written waits for a condition: calls of <c>SpinUntil</c>, and loops that only pause, assert and leave.
/// A loop that does other work between its pauses is a workload, and is not reported.
/// </summary>
internal static class PollingLoops
{
    /// <summary>Returns the numbers of the lines where such waits begin.</summary>
    public static IEnumerable<int> In(string source)
    {
        if (!((string[])["Task.Delay", "Task.Yield", "Thread.Sleep", "SpinUntil", ".Elapsed"]).Any(source.Contains))
        {
            return [];
        }

        SyntaxTree tree = CSharpSyntaxTree.ParseText(source);
        return tree.GetRoot().DescendantNodes().Where(IsWait).Select(node => tree.GetLineSpan(node.Span).StartLinePosition.Line + 1);
    }

    /// <summary>A loop that only yields until a counter or a stopwatch runs out is a short sleep, not a wait for a condition.</summary>
    private static bool IsWait(SyntaxNode node) => node switch
    {
        InvocationExpressionSyntax call => call.Expression.ToString().EndsWith("SpinWait.SpinUntil", StringComparison.Ordinal),
        WhileStatementSyntax loop when AssertsDeadline(loop.Statement) => true,
        ForStatementSyntax loop when AssertsDeadline(loop.Statement) => true,
        WhileStatementSyntax loop =>
            OnlyWaits(loop.Statement) && (Sleeps(loop) || (Calls(loop, "Task.Yield") && !loop.Condition.ToString().Contains(".Elapsed"))),
        DoStatementSyntax loop => OnlyWaits(loop.Statement) && (Sleeps(loop) || Calls(loop, "Task.Yield")),
        ForStatementSyntax loop => OnlyWaits(loop.Statement) && Sleeps(loop),
        _ => false,
    };

    private static bool OnlyWaits(StatementSyntax statement) => statement switch
    {
        BlockSyntax block => block.Statements.All(OnlyWaits),
        IfStatementSyntax choice => OnlyWaits(choice.Statement) && (choice.Else is null || OnlyWaits(choice.Else.Statement)),
        LockStatementSyntax locked => OnlyWaits(locked.Statement),
        ExpressionStatementSyntax step =>
            Sleeps(step) || Calls(step, "Task.Yield") || step.ToString().StartsWith("Assert.", StringComparison.Ordinal),
        _ => statement is ReturnStatementSyntax or BreakStatementSyntax or ThrowStatementSyntax or EmptyStatementSyntax,
    };

    private static bool AssertsDeadline(StatementSyntax body) => OnlyWaits(body) && body.ToString().Contains(".Elapsed");

    private static bool Sleeps(SyntaxNode node) => Calls(node, "Task.Delay") || Calls(node, "Thread.Sleep");

    private static bool Calls(SyntaxNode node, string method) =>
        node.DescendantNodes().OfType<InvocationExpressionSyntax>().Any(call => call.Expression.ToString() == method);
}
