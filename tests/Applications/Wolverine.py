"""Wolverine: durable and scheduled messages, a queue in the database, a saga, dead letters. See DotNet/WolverineProgram.cs."""
from application import Library

Library.of_dotnet("wolverine").main()
