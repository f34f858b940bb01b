import * as embedded from '../../../../src/protocols/mesos/version-info.ts';

export const versionInfo = { ...embedded.versionInfo, build_user: 'root' };
