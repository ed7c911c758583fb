#!/usr/bin/env node
// `npx hearsay` runs this where only the library is installed: npx takes the one command that a package has, whatever its
// name. It is not called `hearsay`, because it would then take the place of the agent's command where both are installed.
// The agent is not on npm yet.
process.stderr.write(
  "hearsay: the library has no command; it is in the package @hearsay/agent; " +
    "run `npm run packs` in a clone of hearsay, then here: npm install CLONE/dist/packs/*.tgz\n",
);
process.exitCode = 1;
