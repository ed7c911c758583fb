/**
 * Writes test files as careless users write them: all files use the same names, and no file closes
 * its nodes.
 * @module
 */

/**
 * A command prefix that imitates a pod. Kubernetes sets this variable in every pod, including a CI
 * runner.
 */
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
