/**
 * Test files as people write them: each uses the same names, and none closes its nodes.
 * @module
 */

/** Goes before a command. Kubernetes sets the variable in every pod, also in a CI runner. */
export const IN_A_POD = ["env", "KUBERNETES_SERVICE_HOST=127.0.0.1"];

/**
 * @param {import("./project.mjs").Project} project
 * @param {string} extension
 * @param {string} imports
 * @param {string} runner The object that has `useFakeTimers`.
 */
export function writeCarelessTests(project, extension, imports, runner) {
  for (const name of ["a", "b", "c"]) {
    project.write(
      `careless-${name}.test.${extension}`,
      `${imports}
test("the file has a cluster of its own", async () => {
  const node = sharedNode();
  expect(await node.ready()).toBe("first");
  const flags = node.map("flags");
  await flags.ready();
  expect(flags.size).toBe(0);
  await flags.set("${name}", true);
  await new Promise((resolve) => node.single("report", resolve));
  const second = createNode();
  await second.start();
  await second.ready();
  expect(node.members()).toHaveLength(2);
  ${name === "b" ? `${runner}.useFakeTimers();` : ""}
}, 60_000);
`,
    );
  }
}
