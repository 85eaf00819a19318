// What the SDK tells a programmer when it withholds plaintext. Each message names its remedy.

import { Failure } from '../../src/lib/api';

export const awaitsConsent = 'the client waits for consent, because the meeting is not end-to-end encrypted or has an uncertified connector; '
  + 'handle the event consent and call agree, or join with plaintext: true';

export const cannotEncrypt = 'this page cannot encrypt end to end; use a current browser, allow worker-src blob: in the '
  + 'content security policy, or join with plaintext: true';

export const awaitsHost = 'this page cannot encrypt end to end, so it waits until a host admits it without encryption; '
  + 'handle the event lobby to tell the user';

/** Throws the error again, with the remedy if it is a refusal for lack of consent. */
export function explainConsent(error: unknown): never {
  throw error instanceof Failure && error.code === 'e2ee_consent' ? new Failure(error.code, awaitsConsent) : error;
}
