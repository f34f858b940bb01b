// The groups whose apps devcluster deploys itself.

export const samplesGroup = '/samples';
export const catalogGroup = '/catalog';
