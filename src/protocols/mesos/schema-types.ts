import { type EnumType, type Field, type MessageType, messageNames, messageType } from './schema.ts';

const lineWidth = 120;

/** The text of `messages.ts`: the schema table as types of the objects from `fromJson` and `fromProtobuf`. */
export function schemaTypes(): string {
  const messages = messagesInUse();
  const enums = new Map<string, EnumType>();
  // The types of events are in their union.
  for (const { fields } of messages)
    for (const { type } of fields.values())
      if (type.kind === 'enum' && !type.values.name.endsWith('.Event.Type')) enums.set(type.values.name, type.values);
  return [
    '// Written by `npm run generate` from schema-table.ts; change that, not this.\n',
    ...messages.map((message) => (message.name.endsWith('.Event') ? eventUnion(message) : declaration(message))),
    ...[...enums.values()].map(({ name, numbers }) => union(name, [...numbers.keys()].map(quote))),
    '',
  ].join('\n');
}

/**
 * The messages that need types: calls, events, drivers' messages, and their parts. Answers of the operator APIs are
 * created by views, and only checked against the table.
 */
function messagesInUse(): MessageType[] {
  const all = messageNames();
  const names = new Set(all.filter((name) => /\.Call$|\.Event$|^internal\.|^VersionInfo$/.test(name)));
  for (const name of names)
    for (const { type } of messageType(name).fields.values()) if (type.kind === 'message') names.add(type.message);
  return all.filter((name) => names.has(name)).map(messageType);
}

function declaration({ name, fields }: MessageType): string {
  const start = `export type ${typeName(name)} =`;
  if (fields.size === 0) return `${start} Record<string, never>;`;
  const members = [...fields.values()].map(member);
  const line = `${start} { ${members.join('; ')} };`;
  return line.length <= lineWidth ? line : `${start} {\n${members.map((text) => `  ${text};\n`).join('')}};`;
}

function member(field: Field): string {
  const optional = field.label === 'required' || field.neverAbsent ? '' : '?';
  return `${field.name}${optional}: ${valueType(field)}`;
}

/** A union for a message whose `type` determines which member it has. */
function eventUnion({ name, fields }: MessageType): string {
  const type = fields.get('type')?.type;
  const kinds = type?.kind === 'enum' ? [...type.values.numbers.keys()].filter((kind) => kind !== 'UNKNOWN') : [];
  const variants = kinds.map((kind) => {
    const payload = fields.get(kind.toLowerCase());
    return `{ type: ${quote(kind)}${payload ? `; ${payload.name}: ${valueType(payload)}` : ''} }`;
  });
  return union(name, variants);
}

function union(name: string, variants: readonly string[]): string {
  const start = `export type ${typeName(name)} =`;
  const line = `${start} ${variants.join(' | ')};`;
  return line.length <= lineWidth ? line : `${start}\n${variants.map((variant) => `  | ${variant}`).join('\n')};`;
}

function valueType({ label, type }: Field): string {
  const item =
    type.kind === 'message'
      ? typeName(type.message)
      : type.kind === 'enum'
        ? typeName(type.values.name)
        : scalarType(type.scalar);
  return label === 'repeated' ? `${item}[]` : label === 'map' ? `Record<string, ${item}>` : item;
}

/** Bytes are base64 in the JSON form. */
function scalarType(scalar: string): string {
  return scalar === 'bool' ? 'boolean' : scalar === 'string' || scalar === 'bytes' ? 'string' : 'number';
}

/** `scheduler.Call.Accept` → `SchedulerCallAccept` */
function typeName(name: string): string {
  return name.replace(/(?:^|\.)(\w)/g, (_, first: string) => first.toUpperCase());
}

function quote(text: string): string {
  return `'${text}'`;
}
