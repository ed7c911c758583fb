/**
 * The edits that a release makes to files, as pure functions from text to text.
 * @module
 */

const NUMBER = String.raw`(?:0|[1-9]\d*)`;
const LABEL = String.raw`(?:${NUMBER}|\d*[A-Za-z-][\dA-Za-z-]*)`;
/** Semantic Versioning 2.0, without the build metadata that npm drops. */
const VERSION = new RegExp(
  String.raw`^${NUMBER}(?:\.${NUMBER}){2}(?:-${LABEL}(?:\.${LABEL})*)?$`,
  "u",
);

const UNRELEASED = /^## (?:\S+, n|N)ot yet released$/mu;
const RELEASED = /^## (?<version>\S+), \d{4}-\d\d-\d\d$/mu;
const OURS = /^(?:hearsay$|@hearsay\/)/u;

/**
 * Explains why a version cannot be the next release.
 * @param {string} version
 * @param {readonly string[]} changelogs The texts of the changelogs.
 * @returns {string | undefined} An error message, or undefined if the version is acceptable.
 */
export function refusalOf(version, changelogs) {
  if (!VERSION.test(version)) {
    return `The version must look like 1.2.3 or 1.2.3-rc.1, and is "${version}".`;
  }
  const last = changelogs.map(lastRelease).find((one) => one !== undefined);
  if (last !== undefined && !isAbove(version, last)) {
    return `The version must be above the last release, ${last}, and is ${version}.`;
  }
  if (changelogs.some((text) => UNRELEASED.test(text))) return undefined;
  return 'No changelog has a section "## Not yet released": write down what has changed.';
}

/** @param {string} changelog */
export function lastRelease(changelog) {
  return RELEASED.exec(changelog)?.groups?.["version"];
}

/**
 * @param {string} version
 * @param {string} other
 */
function isAbove(version, other) {
  const [ours = [], theirs = []] = [version, other].map((one) => one.replace("-", ".").split("."));
  const at = ours.findIndex((part, index) => part !== theirs[index]);
  // Both 1.0.0 and 1.0.0-rc.1 are greater than 1.0.0-rc.
  if (at === -1) return ours.length === 3 && theirs.length > 3;
  const [a = "", b] = [ours[at], theirs[at]];
  if (b === undefined) return at > 3;
  const [isNumber, isOtherNumber] = [a, b].map((part) => /^\d+$/u.test(part));
  if (isNumber !== isOtherNumber) return !isNumber;
  return isNumber ? Number(a) > Number(b) : a > b;
}

/**
 * Gives the "Not yet released" section its version and date. A changelog without such a section
 * gets a new one, which says that only the version has changed.
 * @param {string} changelog
 * @param {string} version
 * @param {string} date
 */
export function dated(changelog, version, date) {
  const heading = `## ${version}, ${date}`;
  if (UNRELEASED.test(changelog)) return changelog.replace(UNRELEASED, heading);
  return changelog.replace(/^(?=## )/mu, `${heading}\n\nOnly the version has changed.\n\n`);
}

/**
 * Sets the version of our packages in a manifest, in a lock file, or in a text that names a tarball
 * or a container image.
 * @param {string} file
 * @param {string} text
 * @param {string} from
 * @param {string} to
 * @returns {string} The new text, or `text` unchanged if it names none of our packages.
 */
export function withVersion(file, text, from, to) {
  if (!/(?:^|\/)package(?:-lock)?\.json$/u.test(file)) {
    const old = from.replaceAll(".", String.raw`\.`);
    const named = String.raw`(?<=\bhearsay(?:[-/](?:agent|lab|adapters))?[-@:])${old}(?![\w-]|\.\d)`;
    return text.replaceAll(new RegExp(named, "gu"), to);
  }
  const json = JSON.parse(text);
  const before = JSON.stringify(json);
  const locked = Object.entries(json.packages ?? {});
  const workspaces = locked.filter(([path]) => !path.includes("node_modules/"));
  for (const manifest of [json, ...workspaces.map(([, entry]) => entry)]) {
    // A lock file omits a package's name if it equals the name of the package's folder.
    if (manifest.version === from && OURS.test(manifest.name ?? "hearsay")) manifest.version = to;
    for (const kind of [
      "dependencies",
      "devDependencies",
      "optionalDependencies",
      "peerDependencies",
    ]) {
      for (const name of Object.keys(manifest[kind] ?? {})) {
        if (OURS.test(name) && manifest[kind][name] === from) manifest[kind][name] = to;
      }
    }
  }
  return JSON.stringify(json) === before ? text : `${JSON.stringify(json, null, 2)}\n`;
}

/**
 * Adds the `repository` field to a manifest. npm accepts provenance only if the manifest names the
 * repository whose workflow has built the package.
 * @param {string} manifest
 * @param {string} address The URL of the repository, such as `https://HOST/OWNER/NAME`.
 * @param {string} directory
 */
export function withRepository(manifest, address, directory) {
  const repository = { type: "git", url: `git+${address}.git`, directory };
  return `${JSON.stringify({ ...JSON.parse(manifest), repository }, null, 2)}\n`;
}

/**
 * Returns the npm dist-tag of a version. `npm install` uses `latest`, so a pre-release gets `next`.
 * @param {string} version
 */
export function distTag(version) {
  return version.includes("-") ? "next" : "latest";
}
