// Name it with `globalSetup: "./playwright.js"` in playwright.config.js
const { startRun, stopRun } = require('devcluster/global-setup');

module.exports = async () => {
  await startRun({ nodes: 1 });
  return stopRun;
};
