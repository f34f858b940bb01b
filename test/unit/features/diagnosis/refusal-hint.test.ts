import { expect, it } from 'vitest';
import { formatRefusalHint } from '../../../../src/features/diagnosis/refusal-text.ts';

it('prints the alias of each host that was called at port 443, once', () => {
  const refusals = ['pay.test', 'pay.test', 's3.test'].map((host) => ({ host, port: 443, protocol: 'tcp' as const }));
  expect(formatRefusalHint(refusals)).toContain('as in `https://pay.test: /APP` and `https://s3.test: /APP` for HTTPS');
});

it.each([
  { host: 'db.test', port: 5432, protocol: 'tcp' },
  { host: 'pay.test', port: 443, protocol: 'udp' },
  { host: '203.0.113.7', port: 443, protocol: 'tcp' },
  { host: '***.test', port: 443, protocol: 'tcp' },
] as const)('prints none for $host:$port over $protocol', (refusal) => {
  expect(formatRefusalHint([refusal])).not.toContain('https://');
});
