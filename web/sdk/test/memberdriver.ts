// Changes the members of spaces with the SDK's client, for TestSpacesKeepAModerator in test/accesstest.
// It reads one JSON command a line, and answers each with the error, if any. Commands run concurrently.

import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { createServer } from 'vite';
import type { MessagingClient } from '../../src/lib/messaging/client';
import type * as bot from '../src/bot';

interface Command {
  id: number;
  email: string;
  space: string;
  action: 'list' | 'add' | 'promote' | 'demote' | 'remove';
  target: string;
}

const [server = '', password = ''] = process.argv.slice(2);
// The loader stays open, because the client imports some modules only when it needs them.
const loader = await createServer({ configFile: false, logLevel: 'error', optimizeDeps: { noDiscovery: true }, server: { middlewareMode: true, ws: false, watch: null } });
const { connectInMemory } = await loader.ssrLoadModule(fileURLToPath(new URL('../src/bot.ts', import.meta.url))) as typeof bot;
const clients = new Map<string, Promise<MessagingClient>>();

async function runCommand({ email, space, action, target }: Command): Promise<void> {
  const client = clients.get(email) ?? connectInMemory(server, undefined, (agent) => agent.signIn(email, password));
  clients.set(email, client);
  const { members } = await (await client).fetchSpace(space);
  await (action === 'list' ? members.list() : members[action](target));
}

for await (const line of createInterface({ input: process.stdin })) {
  const command = JSON.parse(line) as Command;
  void runCommand(command).then(() => '', (e: unknown) => String(e)).then((error) => process.stdout.write(`${JSON.stringify({ id: command.id, error })}\n`));
}
process.exit();
