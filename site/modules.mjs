/**
 * Lists the modules of the API reference, starting with the stable modules, and the names that each
 * module documents. This file needs a build.
 * @module
 */
import { entryPointsOf, homesOf } from "../checks/rules/api-report.mjs";
import { root } from "../checks/rules/sources.mjs";

const entryPoints = entryPointsOf(root);
const homes = homesOf(entryPoints);

export const MODULES = entryPoints
  .map(({ specifier, source, names }) => {
    const own = names.filter(({ name, tier, declaration }) => {
      const home = homes.get(declaration);
      const isOffered = tier === "stable" || tier === "building-block";
      return isOffered && home?.specifier === specifier && home.name === name;
    });
    const isStable = own.some(({ tier }) => tier === "stable");
    // This is the module's folder on the site, below `api/`.
    const folder = specifier.replace("@hearsay/", "");
    return { specifier, source, folder, isStable, names: own };
  })
  .filter(({ names }) => names.length > 0)
  .toSorted((a, b) => Number(b.isStable) - Number(a.isStable));
