using Picodata.Clients;

// Npgsql takes the user, the password and the database from the environment.
string address = $"Host={Environment.GetEnvironmentVariable("PGHOST")};Port={Environment.GetEnvironmentVariable("PGPORT")};Database={Environment.GetEnvironmentVariable("PGDATABASE")}";
await (args[0] == "Dapper" ? DapperProgram.RunAsync(address) : EfCoreProgram.RunAsync(address));
Console.WriteLine("done");
