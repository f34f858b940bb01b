// Hashes the passwords that an entry's data was created with, so that they can be compared, but not read.
import { randomBytes, scrypt } from 'node:crypto';
import { promisify } from 'node:util';

/**
 * Each `up` computes hashes, so their cost is a quarter of the default. The data itself has cheaper hashes of the same
 * passwords. Stored hashes depend on this value.
 */
const cost = { N: 4096 };

/** Returns `scrypt:SALT:HASH`. */
export async function hashSecret(secret: string, salt: string = randomBytes(16).toString('hex')): Promise<string> {
  const hash = await promisify<string, string, number, object, Buffer>(scrypt)(secret, salt, 16, cost);
  return `scrypt:${salt}:${hash.toString('hex')}`;
}

/** A hash of another kind, which a later release may write, matches every secret, so that nobody is warned in vain. */
export async function matchesHash(secret: string, hash: string): Promise<boolean> {
  const [kind, salt] = hash.split(':');
  return kind !== 'scrypt' || (await hashSecret(secret, salt)) === hash;
}
