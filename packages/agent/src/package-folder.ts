/**
 * The folder of the installed package. This file is at the top of `src/`, so that the path is right
 * for the sources, for the compiled files, and for the bundle, whose files are all in `dist/`.
 * @module
 */

export const PACKAGE_FOLDER: URL = new URL("../", import.meta.url);
