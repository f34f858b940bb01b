/** Long synchronous work, written as a generator that yields wherever the event loop may take a turn. */
export type InParts<T> = Generator<void, T, void>;
