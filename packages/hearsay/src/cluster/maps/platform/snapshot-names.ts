/**
 * The names of snapshot files.
 * @module
 */

/**
 * Returns the file name for a map. All characters except letters, digits, `-` and `_` are
 * percent-encoded, so that no name can point outside the directory.
 */
export function fileOf(map: string, escapesCapitals: boolean): string {
  const escaped = escapesCapitals ? /%..|[.!'()*~A-Z]/gu : /[.!'()*~]/gu;
  const name = encodeURIComponent(map).replace(escaped, (one) => {
    return one.length > 1 ? one : `%${one.charCodeAt(0).toString(16).toUpperCase()}`;
  });
  return `${name}.map`;
}

export function previousOf(file: string): string {
  return `${file}.previous`;
}

/** Returns the name of the map whose current or previous snapshot is in this file. */
export function mapOfFile(file: string): string | undefined {
  const name = /^(.*)\.map(?:\.previous)?$/su.exec(file)?.[1];
  try {
    return name && decodeURIComponent(name);
  } catch {
    // The file belongs to another program.
    return undefined;
  }
}
