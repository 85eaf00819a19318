// Keeps the browser test of conflicts complete.

import { expect, test } from 'vitest';
import browserTest from '../../../e2e/console/console-conflicts.test.ts?raw';

const sources = Object.values(import.meta.glob<string>(['./**/*.{ts,tsx}', '!./**/*.test.*', '!./api/*'], { eager: true, query: '?raw', import: 'default' })).join('\n');

/** The requests that send no version, because they carry nothing that was read. */
const commands = [
  '/admin/v1/messaging/spaces/{space}/archive',
  '/admin/v1/messaging/spaces/{space}/moderators/{account}',
  '/admin/v1/nodes/{name}/drain',
  '/admin/v1/sip/blocks/{kind}/{value}',
  '/api/v1/messaging/holds/{name}',
  '/v1/${kind}/{id}', // allows or blocks a program
  '/v1/groups/{group}/members/{user}', // from the page of a group
  '/v1/groups/{group}/members/{user}', // from that of a user
  '/v1/user-imports/{import}/chunks/{number}',
  '/v1/users/{user}', // enables or disables an account
  '/v1/users/{user}/links/{provider}',
];

const findAll = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, found]) => found ?? '').sort();

test('a request that replaces a document sends its version', () => {
  expect(findAll(sources, /api\.(?:put|patch)\(['`]([^'`]+)(?=['`])(?!.*\bversion\b)/g)).toEqual(commands.toSorted());
});

test('the browser test covers every form that edits a document', () => {
  const names = findAll(sources, /= useDocumentForm\(\{\s*(?:name: '([\w-]+)')?/g);
  expect(names).toEqual([...new Set(findAll(browserTest, /\bform: '([\w-]+)'/g))]);
});
