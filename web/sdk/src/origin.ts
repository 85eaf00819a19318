import { Failure } from '../../src/lib/api';

/**
 * Returns a rejection handler that names the causes of a failed connection. A browser does not tell a
 * page why its WebSocket or cross-origin request was refused.
 */
export function explainFailure(server: string): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof Failure) || error.code !== 'network' || error.retryAfterMs > 0 || !globalThis.location) throw error;
    throw new Failure('network', `cannot connect to ${server}: check that its setting server.embedders lists "${location.origin}", `
      + 'that it is reachable, and that this browser trusts its certificate');
  };
}
