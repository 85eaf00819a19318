// The identity API, as its operator reaches it on the local socket.
import { join } from 'node:path';
import { requestJson, until } from '../lab/index.ts';
import type { Server } from '../lab/index.ts';

export function callIdentity<Reply>(server: Pick<Server, 'data'>, method: string, path: string, body?: unknown): Promise<Reply> {
  return requestJson(`http://localhost${path}`, { method, socketPath: join(server.data, 'identity/admin.sock') }, body);
}

export function readClaimCode(server: Pick<Server, 'data'>): Promise<string> {
  return until('the identity service', async () => {
    const { organisations } = await callIdentity<{ organisations: { claim?: string }[] }>(server, 'GET', '/v1/organisations');
    return organisations[0]?.claim;
  });
}
