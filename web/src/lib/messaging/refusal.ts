import { failureOf } from '../api';

/** Returns a more specific code than `forbidden`, if the refusal has one. */
export function findRefusalReason(error: unknown): string | undefined {
  const { code, message } = failureOf(error);
  return code === 'forbidden' && message.includes('a contact rule of ') ? 'contact_rule' : undefined;
}
