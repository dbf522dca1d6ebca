"""Hangfire: queued, scheduled, continued, recurring and failing jobs. See DotNet/HangfireProgram.cs."""
from application import Library

Library.of_dotnet("hangfire").main()
