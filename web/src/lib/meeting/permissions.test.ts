import { expect, test } from 'vitest';
import { isAllowed, readClaims } from './permissions';

const encode = (claims: object): string => `e30.${Buffer.from(JSON.stringify({ iss: 'ak_clinic_g_1', room: 'r', ...claims })).toString('base64url')}.c2ln`;
const listAllowed = (token: string): string[] => (['microphone', 'camera', 'subscribe', 'chat', 'readChat'] as const).filter((what) => isAllowed({ application: readClaims(token) }, what));

test('only listed permissions are granted, and all without the claim', () => {
  expect(listAllowed(encode({ permissions: {} }))).toEqual([]);
  expect(listAllowed(encode({ permissions: { publish: ['camera'], chat: true } }))).toEqual(['camera', 'chat', 'readChat']);
  expect(listAllowed(encode({}))).toHaveLength(5);
  expect(readClaims(encode({ name: '田中 美緒' }))?.name).toBe('田中 美緒');
});

test('other and malformed tokens have no claims', () => {
  for (const token of ['', 'st1.e30.c2ln', 'a.%.b', encode({ room: 1 }), encode({ permissions: { publish: true } })]) expect(readClaims(token)).toBeNull();
});
