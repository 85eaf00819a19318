import type { ConnectorKind } from '../e2ee/status';
import { consentLifetimeMs } from '../e2ee/telephones';
import type { ClientRequest, Knocker } from '../wire';

/** The connectors to which a request gives the meeting's keys, and how long that consent lasts. */
export function findAdmissions(request: ClientRequest, waiting: readonly Knocker[]): [[string, ConnectorKind][], number] {
  if (request.type === 'dial') return [[[request.call, 'telephone']], consentLifetimeMs.dial];
  if (request.type === 'captioner.start') return [[[request.admission, 'captions']], consentLifetimeMs.admit];
  if (request.type !== 'admit' || !request.connectors || request.refuse) return [[], 0];
  const callers = waiting.filter((k) => (k.telephone || k.connector) && request.knocks?.includes(k.knock));
  return [callers.map((k) => [k.knock, k.telephone ? 'telephone' : 'streaming']), consentLifetimeMs.admit];
}
