// Explains a build that fails because Node.js is too old for Vite.
import nodeVersion from '../../bin/node-version.js';

/**
 * Under an older Node.js, npm leaves out the binary of Vite's bundler, whose own error then gives wrong advice. If a
 * newer version has installed the packages, Vite may still load, and the build goes on.
 */
export async function exitIfNodeCannotBuild() {
  const error = nodeVersion.findBuildNodeError();
  if (!error) return;
  try {
    await import('vite');
  } catch {
    nodeVersion.report(error, []);
    process.exit();
  }
}
