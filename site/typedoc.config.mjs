/**
 * TypeDoc's options. They generate one page for each name, for every entry point that has public
 * names.
 * @module
 */
import { OptionDefaults } from "typedoc";
import { MODULES } from "./modules.mjs";

/** @type {import("typedoc").TypeDocOptions & import("typedoc-plugin-markdown").PluginOptions} */
export default {
  tsconfig: "tsconfig.json",
  entryPoints: MODULES.map(({ source }) => `../${source}`),
  sortEntryPoints: false,
  // The repository's own compiler checks the types.
  skipErrorChecking: true,
  plugin: ["typedoc-plugin-markdown", "./headers.mjs", "./groups.mjs"],
  modifierTags: [...OptionDefaults.modifierTags, "@advanced"],
  excludeInternal: true,
  excludePrivate: true,
  excludeProtected: true,
  excludeExternals: true,
  excludeReferences: true,
  groupOrder: [
    "Functions",
    "Classes",
    "Constants",
    "Types",
    "Constructors",
    "Properties",
    "Accessors",
    "Methods",
    "Advanced methods",
    "*",
  ],
  sort: ["alphabetical"],
  readme: "none",
  validation: { notExported: false, invalidLink: true, notDocumented: false },
  treatValidationWarningsAsErrors: true,
  out: "build/api",
  router: "member",
  entryFileName: "index",
  excludeScopesInPaths: true,
  hidePageHeader: true,
  hideBreadcrumbs: true,
  useCodeBlocks: true,
  disableSources: true,
  indexFormat: "table",
  parametersFormat: "table",
  interfacePropertiesFormat: "table",
  classPropertiesFormat: "table",
  propertyMembersFormat: "table",
  typeDeclarationFormat: "table",
  enumMembersFormat: "table",
  typeAliasPropertiesFormat: "table",
  tableColumnSettings: {
    hideModifiers: true,
    hideInherited: true,
    hideOverrides: true,
    hideSources: true,
  },
};
