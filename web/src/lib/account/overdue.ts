import type { AccountState } from './accountstate';

/** Reports whether a session gets no tokens until it has returned to its identity provider. */
export function isOverdue({ providerDueAt = Infinity }: AccountState): boolean {
  return providerDueAt <= Date.now();
}
