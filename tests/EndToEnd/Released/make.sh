#!/usr/bin/env bash
# Makes the archives and answers of the released state anew. Needs its commit in the history; builds it when it is not built yet.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../../.."
dotnet build tests/EndToEnd -c Release -v quiet --nologo
exec tests/EndToEnd/bin/Release/net10.0/Picodata.EndToEnd -noColor -explicit only -parallel none -class '*ReleasedStateMaker' -class '*ShardedUpgradeTests' \
  -class '*PartitionedStateTests'
