import { expect, test } from 'vitest';
import { resolveAddresses } from './typedpeople';

const people = [{ email: 'Bob@example.org' }, { email: 'jim.bob@example.org' }, { email: 'twin@example.org' }, { email: 'twin@example.org' }];
const find = async (text: string) => people.filter(({ email }) => email.toLowerCase().includes(text));

test('whole addresses name their owners, in any case and width', async () => {
  expect(await resolveAddresses('BOB\uff20example.org, jim.bob@example.org bob@example.org', find)).toEqual(people.slice(0, 2));
});

test.each([
  ['Bob', 'Choose “Bob”'],
  ['ob@example.org', 'Nobody with the address ob@example.org'],
  ['bob@example.org; eve@example.org', 'Nobody with the address eve@example.org'],
  ['twin@example.org', 'Choose “twin@example.org”'],
])('%s is refused', async (text, message) => {
  await expect(resolveAddresses(text, find)).rejects.toThrow(message);
});
