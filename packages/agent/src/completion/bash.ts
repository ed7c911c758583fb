/**
 * The completion script for bash 3.2 and later. It does not need the bash-completion package.
 * @module
 */
import type { Place, Word } from "./places.ts";
import { formFunction, quoted, walk } from "./sh.ts";

const WORDS = `"\${COMP_WORDS[@]:1:COMP_CWORD-1}"`;

export function bashScript(places: readonly Place[]): string {
  const words = places.map(({ at, commands, options, takesFile }) => {
    return `    ${quoted(at)}) commands=${texts(commands)} options=${texts(options)} file=${takesFile ? 1 : ""} ;;`;
  });
  return `# Completion of hearsay for bash, made by: hearsay completion bash
${formFunction(places)}

_hearsay_place() {
  case "$1" in
${words.join("\n")}
    *) return 1 ;;
  esac
}

_hearsay() {
  local IFS=$' \\t\\n' current="\${COMP_WORDS[COMP_CWORD]}" at= form= word commands options file
  COMPREPLY=()
${walk(WORDS)}
  case "$form" in
    file) compopt -o default 2>/dev/null ;;
    directory) compopt -o dirnames 2>/dev/null ;;
    text) ;;
    ?*) COMPREPLY=($(compgen -W "\${form#one of }" -- "$current")) ;;
    *)
      if [[ $current != -* && -n $file ]]; then
        compopt -o default 2>/dev/null
      elif [[ $current != -* && -n $commands ]]; then
        COMPREPLY=($(compgen -W "$commands" -- "$current"))
      else
        COMPREPLY=($(compgen -W "$options" -- "$current"))
      fi
      ;;
  esac
}
complete -F _hearsay hearsay
`;
}

function texts(words: readonly Word[]): string {
  return quoted(words.map(({ text }) => text).join(" "));
}
