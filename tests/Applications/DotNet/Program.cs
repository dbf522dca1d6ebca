using Picodata.Applications;

// Run by the Python programs of the parent folder, which describe the steps.
string connection = Environment.GetEnvironmentVariable("CONNECTION_STRING")!;
await (args switch
{
    ["hangfire", "use"] => HangfireProgram.UseAsync(connection),
    ["hangfire", "check"] => HangfireProgram.CheckAsync(connection),
    ["marten", "use"] => MartenProgram.UseAsync(connection),
    ["marten", "check"] => MartenProgram.CheckAsync(connection),
    ["wolverine", "use"] => WolverineProgram.UseAsync(connection),
    ["wolverine", "check"] => WolverineProgram.CheckAsync(connection),
    _ => throw new ArgumentException($"expected a library and a step, not \"{string.Join(' ', args)}\""),
});
