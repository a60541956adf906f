# Merges lcov files, and prints the share of lines and branches that each project has entered. It also writes the
# files, lines and branches that no test has entered into the directory `results`.
BEGIN { FS = "[:,]" }
/^SF:/ { file = $2; sub(/.*\/src\/Orchestrator\./, "", file) }
/^DA:/ { lines[file ":" $2] += $3 }
/^BRDA:/ { branches[file ":" $2 ":" $3 ":" $4] += $5 }

function project_of(key) { return substr(key, 1, index(key, "/") - 1) }

function tally(kind, key, is_entered) {
  all[kind, project_of(key)]++
  all[kind, "all"]++
  entered[kind, project_of(key)] += is_entered
  entered[kind, "all"] += is_entered
  projects[project_of(key)] = 1
}

function percent(kind, project) { return all[kind, project] ? 100 * entered[kind, project] / all[kind, project] : 100 }

function row(project) {
  return sprintf("%-14s %6d %6.1f %% %6.1f %%", project, all["line", project], percent("line", project),
    percent("branch", project))
}

END {
  for (key in lines) {
    split(key, part, ":")
    tally("line", key, lines[key] > 0)
    size[part[1]]++
    if (lines[key] == 0) {
      missed[part[1]]++
      print key | "sort -V >" results "/lines.txt"
    }
  }
  for (key in branches) {
    split(key, part, ":")
    tally("branch", key, branches[key] > 0)
    # A branch in a line that never runs is in the other list already.
    if (branches[key] == 0 && lines[part[1] ":" part[2]] > 0)
      print part[1] ":" part[2] | "sort -Vu >" results "/branches.txt"
  }
  for (file in missed)
    if (missed[file] == size[file])
      printf "%4d lines  %s\n", size[file], file | "sort -rn >" results "/files.txt"
  print "project         lines  entered branches"
  fflush()
  for (project in projects) print row(project) | "sort"
  close("sort")
  print row("all")
  print "never entered: files.txt, lines.txt and branches.txt in out/coverage"
}
