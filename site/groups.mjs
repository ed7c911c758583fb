/**
 * A TypeDoc plugin that names each module by its import specifier, and groups its exports by kind.
 * A name that several modules export is listed in only one of them.
 * @module
 */
import { Comment, CommentTag, Converter, ReflectionKind } from "typedoc";
import { MODULES } from "./modules.mjs";

const KINDS = new Map([
  [ReflectionKind.Function, "Functions"],
  [ReflectionKind.Class, "Classes"],
  [ReflectionKind.Variable, "Constants"],
]);

/** @param {import("typedoc").Application} app */
export function load(app) {
  // The low priority makes this handler run after TypeDoc's own handlers and headers.mjs have
  // finished with the comments.
  app.converter.on(Converter.EVENT_RESOLVE_BEGIN, sortIntoGroups, -1000);
  // A function's empty comment would hide the comment of its signature in the module's list.
  app.converter.on(Converter.EVENT_END, ({ project }) => {
    for (const one of project.getReflectionsByKind(ReflectionKind.Function)) {
      if (one.comment?.summary.length === 0) delete one.comment;
    }
  });
}

/** @param {import("typedoc").Context} context */
function sortIntoGroups(context) {
  const { project } = context;
  for (const module of project.getReflectionsByKind(ReflectionKind.Module)) {
    const file = context
      .getSymbolFromReflection(module)
      ?.declarations?.[0]?.getSourceFile().fileName;
    const found = MODULES.find(({ source }) => file?.endsWith(source));
    if (found === undefined || !module.isDeclaration())
      throw new Error(`${file} is no entry point`);
    module.name = found.specifier;
    for (const child of module.children?.slice() ?? []) {
      if (!found.names.some(({ name }) => name === child.name)) {
        project.removeReflection(child);
        continue;
      }
      putInto(KINDS.get(child.kind) ?? "Types", child);
      const members = child.children ?? [];
      for (const member of members.filter(isAdvanced)) putInto("Advanced methods", member);
      // Hide the constructors, because programs get these objects from their node and never
      // construct them.
      const made = members.find((member) => member.kindOf(ReflectionKind.Constructor));
      if (made && found.specifier === "hearsay" && child.name !== "HearsayError") {
        project.removeReflection(made);
      }
    }
  }
}

/** @param {import("typedoc").DeclarationReflection} member */
function isAdvanced({ comment, signatures = [] }) {
  return [comment, signatures[0]?.comment].some((one) => one?.hasModifier("@advanced"));
}

/**
 * @param {string} group
 * @param {import("typedoc").DeclarationReflection} reflection
 */
function putInto(group, reflection) {
  const documented = reflection.signatures?.[0] ?? reflection;
  documented.comment ??= new Comment();
  documented.comment.blockTags.push(new CommentTag("@group", [{ kind: "text", text: group }]));
}
