import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { Failure } from '../api';
import { findRefusalReason } from './refusal';

test.each([
  ['members.go', 'a space has at most %d members', 'too_many_members'],
  ['contentrules.go', 'the content has %d bytes; the limit is %d', undefined],
])('%s: %s', (file, format, reason) => {
  expect(readFileSync(new URL(`../../../../feature/messaging/spaces/${file}`, import.meta.url), 'utf8')).toContain(`"${format}"`);
  expect(findRefusalReason(new Failure('too_large', format.replaceAll('%d', '100')))).toBe(reason);
});

test('the limit on reactions of version 1.2.0 is explained', () => {
  expect(findRefusalReason(new Failure('too_large', 'at most 100 members can react to a message'))).toBe('too_many_reactions');
});
