// No client reads the English text of an error, which may change. It goes by `code` and `cause`.

import { readFileSync, readdirSync } from 'node:fs';
import { parseSync, Visitor } from 'vite';
import type { ESTree } from 'vite';
import { expect, test } from 'vitest';

const textNames = new Set(['message', 'detail', 'hint', 'lastError']);
const stringMethods = new Set(['includes', 'startsWith', 'endsWith', 'match', 'matchAll', 'search', 'indexOf']);
const patternMethods = new Set(['test', 'exec']);
/** In these files, `message` is the text of a chat message. */
const exceptions = new Set(['src/pages/messages/assistant/summarycard.tsx']);

function isErrorText(node: ESTree.Node | undefined): boolean {
  switch (node?.type) {
    case 'Identifier': return textNames.has(node.name);
    case 'MemberExpression': return !node.computed && isErrorText(node.property);
    case 'ChainExpression': case 'TSNonNullExpression': case 'ParenthesizedExpression': return isErrorText(node.expression);
    case 'LogicalExpression': return isErrorText(node.left);
    case 'CallExpression': return node.callee.type === 'MemberExpression' && isErrorText(node.callee.object); // as after toLowerCase()
    default: return false;
  }
}

const isPhrase = (node: ESTree.Node | null): boolean => node?.type === 'Literal' && typeof node.value === 'string' && node.value.includes(' ');

/** Returns the expressions that search or compare the text of an error. */
function findMatches(file: string, code: string): string[] {
  const found: string[] = [];
  const add = ({ start, end }: ESTree.Node): void => void found.push(`${file}: ${code.slice(start, end)}`);
  new Visitor({
    CallExpression(node) {
      if (node.callee.type !== 'MemberExpression' || node.callee.property.type !== 'Identifier') return;
      const method = node.callee.property.name;
      if (stringMethods.has(method) ? isErrorText(node.callee.object) : patternMethods.has(method) && isErrorText(node.arguments[0])) add(node);
    },
    BinaryExpression(node) {
      if (node.operator.endsWith('==') && isErrorText(node.left) && isPhrase(node.right)) add(node);
    },
    SwitchStatement(node) {
      if (isErrorText(node.discriminant) && node.cases.some((branch) => isPhrase(branch.test))) add(node.discriminant);
    },
  }).visit(parseSync(file, code).program);
  return found;
}

test.each([
  `e.message.includes('a b')`, `detail?.startsWith('a')`, `/a/.test(this.message)`, `/a/.exec(e.detail ?? '')`, `failureOf(e).message !== 'a b'`,
  `message.toLowerCase().match(/a/)`, `switch (e.message) { case 'a b': }`,
])('%s is found', (code) => {
  expect(findMatches('sample.ts', code)).toHaveLength(1);
});

test('the client, the console and the SDK match no text of an error', () => {
  const web = new URL('../', import.meta.url);
  const files = ['src', 'sdk/src'].flatMap((root) => readdirSync(new URL(root, web), { recursive: true, encoding: 'utf8' }).map((file) => `${root}/${file}`))
    .filter((file) => /(?<!\.test)\.tsx?$/.test(file) && !file.startsWith('src/ui/text/') && !exceptions.has(file));
  expect(files).toContain('src/lib/api.ts');
  expect(files.flatMap((file) => findMatches(file, readFileSync(new URL(file, web), 'utf8')))).toEqual([]);
});
