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

interface QuotingText { readonly text: string; readonly quote?: Quote }

/** It has none of the original's words, because those would outlast its deletion and expiry. */
function formatFallback({ sender, thread, sequence }: Quote, space: string, origin: string): string {
  return `> \u21a9 <@${sender}> ${origin}/messages/${space}?${thread ? `thread=${thread}&` : ''}message=${sequence}`;
}

/** Adds a paragraph for readers that ignore `quote`. It comes last, so that a command to a bot stays first. */
export function addQuoteFallback<T extends QuotingText>(content: T, space: string, origin: string): T {
  const { text, quote } = content;
  return quote ? { ...content, text: (text && `${text}\n\n`) + formatFallback(quote, space, origin) } : content;
}

/** Removes only the paragraph that the quote itself gives, so that a sender cannot hide other text in it. */
export function removeQuoteFallback<T extends QuotingText>(content: T, space: string): T {
  const { text, quote } = content;
  if (!quote) return content;
  const paragraph = text.slice(text.lastIndexOf('\n') + 1);
  const origin = /^> \u21a9 <@[\w.:-]+@[a-z0-9.-]+> (https?:\/\/[\w.:[\]-]{1,260})\//.exec(paragraph)?.[1];
  if (!origin || paragraph !== formatFallback(quote, space, origin)) return content;
  return { ...content, text: text.slice(0, -paragraph.length).replace(/\n\n$/, '') };
}
