/**
 * The completion script for fish, 3.0 and later.
 * @module
 */
import type { Place, Word } from "./places.ts";

export function fishScript(places: readonly Place[]): string {
  const forms = places.flatMap(({ at, values }) => {
    return Array.from(values, ([form, flags]) => {
      return `    case ${flags.map((flag) => quoted(`${at}:${flag}`)).join(" ")}\n      echo ${quoted(form)}`;
    });
  });
  const words = places.flatMap(({ at, commands, options, takesFile }) => [
    `    case ${quoted(`${at}:commands`)}\n${described(commands)}`,
    `    case ${quoted(`${at}:options`)}\n${described(options)}`,
    ...(takesFile ? [`    case ${quoted(`${at}:file`)}\n      echo yes`] : []),
  ]);
  const names = places.filter(({ at }) => at !== "").map(({ at }) => quoted(at));
  return `# Completion of hearsay for fish, made by: hearsay completion fish
function __hearsay_form
  switch $argv[1]
${forms.join("\n")}
  end
end

function __hearsay_words
  switch $argv[1]
${words.join("\n")}
  end
end

function __hearsay
  set -l at ''
  set -l form ''
  set -l words (commandline -opc)
  for word in $words[2..-1]
    set -l next (string trim -- "$at $word")
    if test -n "$form"
      set form ''
    else if contains -- $next ${names.join(" ")}
      set at $next
    else
      set form (__hearsay_form "$at:$word")
    end
  end
  set -l current (commandline -ct)
  switch "$form"
    case file
      __fish_complete_path $current
    case directory
      __fish_complete_directories $current ''
    case text
    case 'one of *'
      string split ' ' -- (string replace 'one of ' '' -- $form)
    case '*'
      set -l takes_file (__hearsay_words "$at:file")
      if string match -q -- '-*' $current
        __hearsay_words "$at:options"
      else if set -q takes_file[1]
        __fish_complete_path $current
      else
        __hearsay_words "$at:commands"
      end
  end
end

complete -c hearsay -f -a '(__hearsay)'
`;
}

function described(words: readonly Word[]): string {
  return words
    .map(
      ({ text, description }) => `      printf '%s\\t%s\\n' ${quoted(text)} ${quoted(description)}`,
    )
    .join("\n");
}

/**
 * Inside single quotes, fish treats a backslash before a quote or another backslash as an escape.
 */
function quoted(text: string): string {
  return `'${text.replaceAll(/['\\]/gu, String.raw`\$&`)}'`;
}
