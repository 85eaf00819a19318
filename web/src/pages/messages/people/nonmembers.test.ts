import { expect, test } from 'vitest';
import { findMentionedNonMembers } from './nonmembers';

const people = [['bob', 'Bob Okafor'], ['carol', 'Carol Ito'], ['robert', 'Bob Smith'], ['yamada', '\u5c71\u7530 \u592a\u90ce']].map(([account = '', name = '']) => ({ account, name, email: '' }));
const find = async (text: string) => people.filter(({ name }) => name.toLowerCase().includes(text.toLowerCase()));

test.each([
  ['ask @Carol Ito, please', ['carol']],
  ['@carol, and @Bob Smith', ['carol', 'robert']],
  ['@\u5c71\u7530\u592a\u90ce\u3055\u3093', ['yamada']],
  ['@Bob is the first name of a member', []],
  ['<@bob@example.org> @all `@Carol Ito` carol@Carol @Caroline', []],
])('%s', async (text, accounts) => {
  expect(await findMentionedNonMembers(text, people.slice(0, 1), find)).toEqual(accounts);
});
