function __orc_complete
  set -l words (commandline -opc)
  set -l last (commandline -ct)
  set -e words[1]
  command orc __complete $words "$last" 2>/dev/null | string match -r '.+'; or __fish_complete_path "$last"
end
complete -c orc -f -a '(__orc_complete)'
