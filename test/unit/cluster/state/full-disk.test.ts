import { describe, expect, it } from 'vitest';
import { findExhaustedResource } from '../../../../src/cluster/state/full-disk.ts';

const roomy = { bsize: 4096, frsize: 4096, blocks: 1e7, bfree: 1e6, bavail: 5e5, files: 1e6, ffree: 1e5 };

describe('a disk', () => {
  it.each([
    ['with space and inodes', {}, false, undefined],
    ['with a few blocks', { bfree: 3, bavail: 3 }, true, 'space'],
    ['with only reserved blocks, for a user', { bavail: 0 }, false, 'space'],
    ['with only reserved blocks, for root', { bavail: 0 }, true, undefined],
    ["with only the file system's own blocks, for root", { bfree: 4096, bavail: 0 }, true, 'space'],
    ['with a few inodes', { ffree: 2 }, false, 'inodes'],
    ["that doesn't count inodes", { files: 0, ffree: 0 }, false, undefined],
    ['without a size', { blocks: 0, bfree: 0, bavail: 0 }, false, undefined],
  ])('%s', (_, figures, isRoot, lacks) => {
    expect(findExhaustedResource({ ...roomy, ...figures }, isRoot)).toBe(lacks);
  });
});
