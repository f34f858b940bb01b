// npx mocha --require ./mocha.js, also with --parallel
const { startRun, stopRun } = require('devcluster/global-setup');

exports.mochaGlobalSetup = () => startRun({ nodes: 1 });
exports.mochaGlobalTeardown = () => stopRun();
