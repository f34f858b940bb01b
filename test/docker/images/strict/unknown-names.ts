// The upstream programs attach no meaning to these names of devcluster, so the stand-ins look for other ones.

export const catalogEntryLabel = 'stand-in.unused';

/** With this name, the stand-in for Mesos-DNS gets no long polls from an embedded master. */
export const stateTagHeader = 'devcluster-unused';
