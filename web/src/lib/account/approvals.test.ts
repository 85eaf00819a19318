import { expect, test } from 'vitest';
import { groupApprovals } from './approvals';

test('an application that was authorized twice is listed once, with all of its scopes', () => {
  const approve = (id: string, integration: string, day: number, scope?: string) =>
    ({ id, integration, scope, name: '', user: 'u_1', email: '', created: `2026-01-0${day}T00:00:00Z` });
  const approvals = [approve('a_1', 'crm', 2, 'profile meetings'), approve('a_2', 'gateway', 3), approve('a_3', 'crm', 1, 'profile messages:read')];
  expect(groupApprovals(approvals, ({ integration }) => integration)).toEqual([approve('a_3', 'crm', 1, 'profile meetings messages:read'), approvals[1]]);
});
