/**
 * What a program relies on in a value that a release has declared as `T`: functions accept all that they accepted, and
 * results have all their fields. The compiler alone would let methods narrow their parameters, and would refuse new
 * values of a result's text, such as a new component.
 */
export type AsUsed<T> = T extends string
  ? string
  : T extends Builtin
    ? T
    : T extends Promise<infer Value>
      ? Promise<AsUsed<Value>>
      : T extends readonly (infer Item)[]
        ? T extends unknown[]
          ? AsUsed<Item>[]
          : readonly AsUsed<Item>[]
        : T extends AsyncIterable<infer Item>
          ? AsyncIterable<AsUsed<Item>>
          : T extends new (
                ...args: infer Args
              ) => infer Instance
            ? new (
                ...args: Args
              ) => AsUsed<Instance>
            : T extends (...args: never) => unknown
              ? Overloads<T>
              : T extends object
                ? Fields<T>
                : T;

type Builtin = Date | Buffer | AbortSignal | ReadonlySet<unknown> | ReadonlyMap<unknown, unknown>;

/**
 * The fields that were removed or changed on purpose, and aren't compared. `beside` is another field of the same type,
 * which tells it from other types. surface.test.ts requires an upgrade note for each.
 */
export const changedFields = [] as const satisfies readonly { field: string; beside: string }[];

type ChangedField<T> = Extract<(typeof changedFields)[number], { beside: keyof T }>['field'];

/** An event is only compared with the event of the same type. */
type Fields<T> = {
  [Name in keyof T as Exclude<Name, ChangedField<T>>]: Name extends 'eventType'
    ? T[Name]
    : AsUsed<T[Name]> | (object extends Pick<T, Name> ? undefined : never);
};

type Overloads<T> = T extends {
  (...args: infer Args1): infer Result1;
  (...args: infer Args2): infer Result2;
  (...args: infer Args3): infer Result3;
}
  ? ((...args: Args1) => AsUsed<Result1>) &
      ((...args: Args2) => AsUsed<Result2>) &
      ((...args: Args3) => AsUsed<Result3>)
  : never;
