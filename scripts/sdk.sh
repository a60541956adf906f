# To be sourced: programs that are built here find the runtime beside the SDK on the PATH, wherever that was installed.
export DOTNET_ROOT=${DOTNET_ROOT:-$(dirname "$(readlink -f "$(command -v dotnet)")")}

# A compiler makes much garbage and ends soon, so it collects seldom and on one thread. The size is hexadecimal.
compiler() { DOTNET_gcServer=0 DOTNET_gcConcurrent=0 DOTNET_GCgen0size=10000000 "$@"; } # CMD...
