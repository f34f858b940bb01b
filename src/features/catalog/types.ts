export type OptionValue = string | number | boolean;

export type EntryOptions = Readonly<Record<string, OptionValue>>;
