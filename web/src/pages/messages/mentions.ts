// Converts between the "@Name" that the composer shows and the "<@ACCOUNT>" that is sent.

import type { Content, Message } from '../../lib/messaging/message';
import { codeSpanSyntax } from './format/inline';
import { mentionSyntax } from './markdown';
import { NameMatcher, isGroupMention } from './typedmentions';
import type { Mentionable, TypedMention } from './typedmentions';

const fenceSyntax = /^ *(`{3,})[^`\n]*\n[^]*?(?:\1 *$|(?![^]))|^ *~~~[a-z]*\n[^]*?~~~/u;
/** An at sign that does not continue an email address, or text in which at signs mean nothing. */
const candidateSyntax = new RegExp(`${fenceSyntax.source}|${codeSpanSyntax.source}|https?://[^\\s\\u3001\\u3002]+|${mentionSyntax.source}|(?<![\\p{sc=Latin}\\d])[@\\uff20]`, 'gmu');

/** In a large space, the appliance can leave a group unresolved. */
export const isNotified = (accounts: readonly string[], account: string): boolean => accounts.includes(account) || accounts.some(isGroupMention);

/** The encrypted content names an account or a group, and the appliance resolves the group. */
export function isMentioned({ content, accounts, sender }: Message, account: string): boolean {
  return content?.mentions?.some((named) => named === account || (isGroupMention(named) && sender !== account && isNotified(accounts, account))) === true;
}

/** The mention that is being typed before the caret, with a half-width or full-width at sign. */
export function findMentionQuery(text: string, caret: number): { start: number; query: string } | null {
  const match = /(?<![\w.+-])[@\uff20]((?:[^\s@\uff20][^\n@\uff20]{0,30})?)$/.exec(text.slice(0, caret));
  return match ? { start: match.index, query: match[1] ?? '' } : null;
}

/** Returns the offsets after the at signs that `Mentions.encode` has left as text. */
export function listUnresolvedMentions(encoded: string): number[] {
  return [...encoded.matchAll(candidateSyntax)].filter(([candidate]) => candidate.length === 1).map(({ index }) => index + 1);
}

/** The mentions of one draft. */
export class Mentions {
  private readonly accounts: Map<string, string>;

  constructor(labels: Iterable<readonly [label: string, account: string]> = []) {
    this.accounts = new Map(labels);
  }

  listLabels(): [label: string, account: string][] {
    return [...this.accounts];
  }

  /** Returns the label of an account, which no other account of the draft has. */
  label(account: string, name: string): string {
    let label = `@${name}`;
    if (isGroupMention(account)) return label;
    for (let n = 2; (this.accounts.get(label) ?? account) !== account; n++) label = `@${name} (${n})`;
    this.accounts.set(label, account);
    return label;
  }

  /** Replaces the mentions of a message's text by labels. */
  decode(text: string, nameOf: (account: string) => string): string {
    return text.replace(mentionSyntax, (_, account: string) => this.label(account, nameOf(account)));
  }

  /**
   * Replaces the labels and the typed names of members, except inside code, addresses and longer words.
   * A group, and a name that several members share, stay text.
   */
  encode(text: string, members: readonly Mentionable[] = []): Required<Pick<Content, 'text' | 'mentions'>> {
    const names = new NameMatcher(members);
    const mentioned = new Set<string>();
    let encoded = '';
    let copied = 0;
    for (const { 0: candidate, index } of text.matchAll(candidateSyntax)) {
      if (candidate.length > 1 || index < copied) continue;
      const [picked, typed] = [this.matchLabel(text, index), names.matchAt(text, index + 1)];
      const match = picked && picked.length >= (typed?.length ?? 0) ? picked : typed;
      for (const account of match?.accounts ?? []) mentioned.add(account);
      if (match?.accounts.length !== 1 || match.accounts.some(isGroupMention)) continue;
      encoded += `${text.slice(copied, index)}<@${match.accounts[0]}>`;
      copied = index + 1 + match.length;
    }
    return { text: encoded + text.slice(copied), mentions: [...mentioned] };
  }

  private matchLabel(text: string, at: number): TypedMention | null {
    const [longest] = [...this.accounts].filter(([label]) => text.startsWith(label, at) && !/[A-Za-z0-9]/.test(text.charAt(at + label.length)))
      .sort(([a], [b]) => b.length - a.length);
    return longest ? { length: longest[0].length - 1, accounts: [longest[1]] } : null;
  }
}
