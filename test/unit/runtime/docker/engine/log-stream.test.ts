import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { createLineReader } from '../../../../../src/runtime/docker/engine/log-stream.ts';
import { parseNumberedEvent } from '../../../../../src/runtime/docker/status-file.ts';
import { frame } from '../frame.ts';

describe('the log stream of a container', () => {
  const bytes = Buffer.concat([
    frame(1, '2026-01-02T03:04:05.000000001Z host | one\n'),
    frame(2, '2026-01-02T03:04:05.000000002Z {"number":1}\n'),
    frame(1, '2026-01-02T03:04:05.000000003Z a long '),
    frame(1, '2026-01-02T03:04:05.000000004Z line in pieces: ü\r\n'),
  ]);
  const lines = [
    { stream: 'stdout', stamp: '2026-01-02T03:04:05.000000001Z', text: 'host | one' },
    { stream: 'stderr', stamp: '2026-01-02T03:04:05.000000002Z', text: '{"number":1}' },
    { stream: 'stdout', stamp: '2026-01-02T03:04:05.000000003Z', text: 'a long line in pieces: ü' },
  ];

  it('is split into lines', () => {
    expect(createLineReader()(bytes)).toEqual(lines);
  });

  it('is split correctly whatever the chunks', async () => {
    await fc.assert(
      fc.property(fc.array(fc.nat(bytes.length), { maxLength: 8 }), (cuts) => {
        const read = createLineReader();
        const at = [0, ...cuts.sort((a, b) => a - b), bytes.length];
        expect(at.slice(1).flatMap((end, i) => read(bytes.subarray(at[i], end)))).toEqual(lines);
      }),
    );
  });
});

describe('what a node host writes to stderr', () => {
  it('is an event with its number, or is ignored', () => {
    expect(parseNumberedEvent('{"number":7,"host":5,"type":"service-ready","component":"marathon"}')).toEqual({
      number: 7,
      host: 5,
      type: 'service-ready',
      component: 'marathon',
    });
    for (const line of [
      'Error: no',
      '{"number":7}',
      '{"number":"7","host":5,"type":"service-ready","component":"marathon"}',
      '{"number":7,"type":"service-ready","component":"marathon"}',
      '{"number":',
    ])
      expect(parseNumberedEvent(line)).toBeUndefined();
  });
});
