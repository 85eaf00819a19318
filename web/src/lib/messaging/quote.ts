/**
 * Names a message of the same space. The encryption authenticates `sender`, `id` and `thread`, so the
 * appliance cannot substitute another message at that sequence number.
 */
export interface Quote {
  readonly sequence: number;
  readonly thread: number;
  readonly sender: string;
  readonly id: string;
}

const isIndex = (value: unknown): value is number => Number.isSafeInteger(value) && Number(value) >= 0;

/** Returns only the members of a quote, or undefined if one is malformed. */
export function parseQuote(value: unknown): Quote | undefined {
  const { sequence, thread = 0, sender, id } = (value ?? {}) as Record<string, unknown>;
  const isValid = isIndex(sequence) && isIndex(thread) && thread < sequence && typeof sender === 'string' && typeof id === 'string';
  return isValid ? { sequence, thread, sender, id } : undefined;
}
