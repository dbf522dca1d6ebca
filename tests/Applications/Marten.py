"""Marten: documents, queries, patches, events and an asynchronous projection. See DotNet/MartenProgram.cs."""
from application import Library

Library.of_dotnet("marten").main()
