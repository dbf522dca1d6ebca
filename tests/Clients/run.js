import { execFileSync } from 'node:child_process';

/** Runs the command line of a package, given by its path in node_modules. Returns its output, and throws when it fails. */
export function run(script, ...words) {
  return execFileSync(process.execPath, [`${import.meta.dirname}/node_modules/${script}`, ...words], { encoding: 'utf8', stdio: 'pipe' });
}
