// Masks what tasks report. It masks single fields and not finished output, where a value such as `127.0.0.1` would also
// match addresses.
import { maskSecrets } from './mask.ts';

/** These fields of events, activity entries and diagnoses have messages, or quote a task or its definition. */
const messageField =
  /^(message|reason|failure|lines?|finalLines|sentence|end|check|answer|awaits|firstCheck|readiness|healthCheck|appDefinition|plan)$/;
/** These fields inside of those have ids, states and addresses, which programs rely on. */
const identifyingField = /^(id|app|pod|version|action|type|protocol|host)$/;

export const hasMessage = (record: object) =>
  Object.entries(record).some(([name, value]) => value && messageField.test(name));

/** Masks these values in the messages of an event, an activity entry or a diagnosis. */
export function maskMessages<T extends object>(record: T, values: readonly string[]): T {
  if (values.length === 0) return record;
  const maskText = (name: string, text: unknown) =>
    typeof text === 'string' && !identifyingField.test(name)
      ? maskSecrets(text, { known: values, onlyKnown: true })
      : text;
  const messages = Object.entries(record).filter(([name]) => messageField.test(name));
  return { ...record, ...JSON.parse(JSON.stringify(Object.fromEntries(messages)), maskText) };
}
