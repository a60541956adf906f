# To be sourced: programs that are built here find the runtime beside the SDK on the PATH, wherever that was installed.
export DOTNET_ROOT=${DOTNET_ROOT:-$(dirname "$(readlink -f "$(command -v dotnet)")")}

# A compiler makes much garbage and ends soon, so it collects seldom and on one thread. The size is hexadecimal.
compiler() { DOTNET_gcServer=0 DOTNET_gcConcurrent=0 DOTNET_GCgen0size=10000000 "$@"; } # CMD...

# Compilers, tests and the demo end too soon to gain from the profiling of the JIT compiler. They also call many
# methods only a few times, which are not worth a second compilation. The number is hexadecimal.
short_lived() { export DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=400; }
