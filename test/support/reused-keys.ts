import crypto, { type KeyObject } from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import { promisify } from 'node:util';
import { onTestFinished } from 'vitest';

const { generateKeyPair } = crypto;
const keyPairs = new Map<string, Promise<{ publicKey: KeyObject; privateKey: KeyObject }>>();

/**
 * Gives the test the RSA keys that earlier tests have generated, since a new key costs more than most tests. The keys
 * within one test still differ from each other.
 * @returns a counter of the keys that the test has requested
 */
export function reuseRsaKeys(): { countKeys(): number } {
  let count = 0;
  const takeKeyPair = (type: 'rsa', options: { modulusLength: number }) => {
    const id = JSON.stringify([type, options, count++]);
    if (!keyPairs.has(id)) keyPairs.set(id, promisify(generateKeyPair)(type, options));
    return keyPairs.get(id);
  };
  setGenerator(Object.assign(generateKeyPair.bind(crypto), { [promisify.custom]: takeKeyPair }));
  onTestFinished(() => setGenerator(generateKeyPair));
  return { countKeys: () => count };
}

function setGenerator(generator: typeof generateKeyPair): void {
  crypto.generateKeyPair = generator;
  syncBuiltinESMExports();
}
