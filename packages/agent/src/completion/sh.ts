/**
 * What the completion scripts of bash and zsh have in common: the same functions find out where the cursor is.
 * @module
 */
import type { Place } from "./places.ts";

/**
 * The function that says of a flag which value it takes: `form` is empty for a flag without one.
 *
 *     _hearsay_form 'kv set' --copies
 */
export function formFunction(places: readonly Place[]): string {
  const cases = places.flatMap(({ at, values }) => {
    return Array.from(values, ([form, flags]) => {
      return `    (${flags.map((flag) => quoted(`${at}:${flag}`)).join("|")}) form=${quoted(form)} ;;`;
    });
  });
  return `_hearsay_form() {
  form=
  case "$1:$2" in
${cases.join("\n")}
  esac
}`;
}

/** Sets `at` to the command before the cursor, and `form` to the value that is expected there. `words` are those before the cursor. */
export function walk(words: string): string {
  return `  _hearsay_place ''
  for word in ${words}; do
    if [[ -n $form ]]; then
      form=
    elif _hearsay_place "\${at:+$at }$word"; then
      at="\${at:+$at }$word"
    else
      _hearsay_form "$at" "$word"
    fi
  done`;
}

/** In single quotes, only the quote itself is special. */
export function quoted(text: string): string {
  return `'${text.replaceAll("'", `'\\''`)}'`;
}
