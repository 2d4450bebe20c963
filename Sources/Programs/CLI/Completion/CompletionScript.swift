/// A shell script that gets completions from `keelson __complete`. It contains no command names, so
/// it cannot become outdated. No space is added after a candidate that ends with a slash.
enum CompletionScript: String, CaseIterable {
  case bash
  case zsh
  case fish

  var text: String {
    switch self {
    case .bash: Self.forBash
    case .zsh: Self.forZsh
    case .fish: Self.forFish
    }
  }

  private static let forBash = #"""
    _keelson() {
      local line=${COMP_LINE:0:COMP_POINT} words answer word
      read -a words <<< "$line"
      [[ $line == *[^\\][[:space:]] ]] && words+=("")
      answer=$("${words[0]/#\~/$HOME}" __complete "${words[@]:1}" 2>/dev/null)
      if [[ $? == 3 ]]; then
        compopt -o default
        return
      fi
      # Bash replaces only what follows the word's last = or colon.
      local kept=${words[-1]%"$2"}
      while IFS=$'\t' read -r word _; do
        [[ $word ]] && COMPREPLY+=("$(printf %q "${word#"$kept"}")")
      done <<< "$answer"
      [[ ${COMPREPLY[0]-} == */ ]] && compopt -o nospace
      return 0
    }
    complete -F _keelson keelson
    """#

  private static let forZsh = #"""
    #compdef keelson
    _keelson() {
      local answer line entry
      local -a whole directories
      answer=$(${~words[1]} __complete "${(@Q)words[2,CURRENT]}" 2>/dev/null)
      if (( $? == 3 )); then
        compset -P '-*='
        _files
        return
      fi
      for line in ${(f)answer}; do
        entry=${${line%%$'\t'*}//:/\\:}
        [[ $line == *$'\t'* ]] && entry+=":${line#*$'\t'}"
        if [[ $line != *$'\t'* && $line == */ ]]; then directories+=($entry); else whole+=($entry); fi
      done
      _describe keelson whole -- directories -S ''
    }
    if [[ $funcstack[1] == _keelson ]]; then _keelson "$@"; else compdef _keelson keelson; fi
    """#

  private static let forFish = #"""
    function __keelson_complete
        set -l words (commandline -opc)
        set -l typed (commandline -ct)
        $words[1] __complete $words[2..] "$typed" 2>/dev/null
        if test $status = 3
            set -l lead (string match -r -- '^-[^=]*=' "$typed")
            set -l paths (__fish_complete_path (string replace -r -- '^-[^=]*=' '' "$typed"))
            printf '%s\n' "$lead"$paths
        end
    end
    complete -c keelson -f -a '(__keelson_complete)'
    """#
}
