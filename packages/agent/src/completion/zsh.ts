/**
 * The completion script for zsh. It can be installed as `_hearsay` in a directory of `fpath`, or
 * loaded with `source`.
 * @module
 */
import type { Place, Word } from "./places.ts";
import { formFunction, quoted, walk } from "./sh.ts";

const WORDS = `"\${(@)words[2,CURRENT-1]}"`;

export function zshScript(places: readonly Place[]): string {
  const words = places.map(({ at, commands, options, takesFile }) => {
    return `    (${quoted(at)})
      file=${takesFile ? 1 : ""}
      commands=(${described(commands)})
      options=(${described(options)})
      ;;`;
  });
  return `#compdef hearsay
# Completion of hearsay for zsh, made by: hearsay completion zsh
${formFunction(places)}

_hearsay_place() {
  case "$1" in
${words.join("\n")}
    (*) return 1 ;;
  esac
}

_hearsay() {
  local at= form= word file
  local -a commands options
${walk(WORDS)}
  case "$form" in
    (file) _files ;;
    (directory) _files -/ ;;
    (text) return 1 ;;
    (?*) compadd -- \${=form#one of } ;;
    (*)
      if [[ "\${words[CURRENT]}" != -* && -n $file ]]; then
        _files
      elif [[ "\${words[CURRENT]}" != -* && $#commands -gt 0 ]]; then
        _describe command commands
      else
        _describe -o option options
      fi
      ;;
  esac
}

if [[ "\${funcstack[1]}" == _hearsay ]]; then
  _hearsay "$@"
else
  compdef _hearsay hearsay
fi
`;
}

/** In `word:description`, a colon in the word would need escaping, but no word contains a colon. */
function described(words: readonly Word[]): string {
  return words.map(({ text, description }) => quoted(`${text}:${description}`)).join(" ");
}
