/**
 * Lists the modules of the API reference, starting with those for applications, and the names that each
 * module documents. This file needs a build.
 * @module
 */
import { entryPointsOf, homesOf } from "../checks/rules/api-report.mjs";
import { root } from "../checks/rules/sources.mjs";

/** The other subpaths of the library are building blocks for protocols and transports. */
const FOR_APPLICATIONS =
  /^(?:@hearsay\/.+|hearsay(?:\/(?:arbiters|conformance|discovery|gossip|postgres|sim))?)$/u;

const entryPoints = entryPointsOf(root);
const homes = homesOf(entryPoints);

export const MODULES = entryPoints
  .map(({ specifier, source, names }) => {
    const own = names.filter(({ name, declaration }) => {
      const home = homes.get(declaration);
      return home?.specifier === specifier && home.name === name;
    });
    const isForApplications = FOR_APPLICATIONS.test(specifier);
    // This is the module's folder on the site, below `api/`.
    const folder = specifier.replace("@hearsay/", "");
    return { specifier, source, folder, isForApplications, names: own };
  })
  .filter(({ names }) => names.length > 0)
  .toSorted((a, b) => Number(b.isForApplications) - Number(a.isForApplications));
