/**
 * The shell functions that the completion scripts for bash and zsh share to determine the position
 * of the cursor.
 * @module
 */
import type { Place } from "./places.ts";

/**
 * Generates the shell function that sets `form` to the kind of value that a flag takes. `form` is
 * empty if the flag takes no value.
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

/**
 * Generates shell code that sets `at` to the command before the cursor, and `form` to the kind of
 * value expected there. `words` is a shell expression for the words before the cursor.
 */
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
