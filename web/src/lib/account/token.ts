import type { Agent } from './agent';
import { Failure } from '../api';

/** Returns the cloud token, which states the user's roles to the KMS. Without the device key it authorizes nothing. */
export async function readCloudToken(agent: Pick<Agent, 'authorization'>): Promise<string> {
  const token = (await agent.authorization('GET', '/'))?.['authorization']?.replace('DPoP ', '');
  if (!token) throw new Failure('unauthorized');
  return token;
}
