// Converts between the "@Name" that the composer shows and the "<@ACCOUNT>" that is sent.

import type { Content } from '../../lib/messaging/message';
import { mentionSyntax } from './markdown';

/** The mention that is being typed before the caret, with a half-width or full-width at sign. */
export function findMentionQuery(text: string, caret: number): { start: number; query: string } | null {
  const match = /(?<![\w.+-])[@\uff20]((?:[^\s@\uff20][^\n@\uff20]{0,30})?)$/.exec(text.slice(0, caret));
  return match ? { start: match.index, query: match[1] ?? '' } : null;
}

/** The mentions of one draft. */
export class Mentions {
  private readonly accounts = new Map<string, string>();

  /** Returns the label of an account, which no other account of the draft has. */
  label(account: string, name: string): string {
    let label = `@${name}`;
    for (let n = 2; (this.accounts.get(label) ?? account) !== account; n++) label = `@${name} (${n})`;
    this.accounts.set(label, account);
    return label;
  }

  /** Replaces the mentions of a message's text by labels. */
  decode(text: string, nameOf: (account: string) => string): string {
    return text.replace(mentionSyntax, (_, account: string) => this.label(account, nameOf(account)));
  }

  /** Replaces the labels that are still in the text, except inside code and longer words. */
  encode(text: string): Required<Pick<Content, 'text' | 'mentions'>> {
    const labels = [...this.accounts.keys()].sort((a, b) => b.length - a.length).map((label) => label.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'));
    if (labels.length === 0) return { text, mentions: [] };
    const mentioned = new Set<string>();
    const encoded = text.replace(new RegExp(`\`\`\`[^]*?\`\`\`|\`[^\`\\n]+\`|(?<![A-Za-z0-9])(${labels.join('|')})(?![A-Za-z0-9])`, 'g'), (whole, label?: string) => {
      const account = label && this.accounts.get(label);
      if (!account) return whole;
      mentioned.add(account);
      return `<@${account}>`;
    });
    return { text: encoded, mentions: [...mentioned] };
  }
}
