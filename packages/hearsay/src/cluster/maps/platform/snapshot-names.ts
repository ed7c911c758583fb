/**
 * The names of snapshot files.
 * @module
 */

/** Letters, digits, `-` and `_` as they are, all else as `%` and its bytes: no name leads out of the directory. */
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

/** The map whose present or previous snapshot a file is. */
export function mapOfFile(file: string): string | undefined {
  const name = /^(.*)\.map(?:\.previous)?$/su.exec(file)?.[1];
  try {
    return name && decodeURIComponent(name);
  } catch {
    // The file of another program.
    return undefined;
  }
}
