#!/usr/bin/env bash
# Prints the components of others that are part of the three programs, with their licences and notices.
set -euo pipefail
cd "$(dirname "$0")/../.."
scripts/npm.sh
# The restore has its own directory, because each kind of build leaves other packages in the projects' obj.
for project in Daemon Cli Runtime; do
  dotnet restore "src/Orchestrator.$project" --artifacts-path out/components -v quiet -nologo >&2
done
node scripts/releasing/components.mjs out/components/obj/Orchestrator.{Daemon,Cli,Runtime}/project.assets.json
