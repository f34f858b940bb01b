// This file keeps vitest from using the configuration of devcluster's own tests, two folders up.
export default {};
