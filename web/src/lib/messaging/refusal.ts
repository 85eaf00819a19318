import { failureOf } from '../api';

/** The code of a refusal, a part of its message, and the more specific code. */
const reasons: readonly (readonly [string, RegExp, string])[] = [
  ['forbidden', /a contact rule of /, 'contact_rule'],
  ['too_large', /members can react/, 'too_many_reactions'], // from a node of 1.2.0 that does not know the versions of the others
  ['too_large', /at most \d+ members$/, 'too_many_members'],
  ['too_large', /at most \d+ mentions$/, 'too_many_mentions'],
];

/** Returns a more specific code than `forbidden` or `too_large`, if the refusal has one. */
export function findRefusalReason(error: unknown): string | undefined {
  const { code, message } = failureOf(error);
  return reasons.find(([general, pattern]) => code === general && pattern.test(message))?.[2];
}
