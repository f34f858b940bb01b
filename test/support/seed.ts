import * as fc from 'fast-check';

// Property tests try the same inputs in every run, unless they are given another seed.
fc.configureGlobal({ seed: Number(process.env.DEVCLUSTER_TEST_SEED ?? 1) });
