// The layers of the source: lib, then ui, then pages. Type-only and dynamic imports count like any other.

import { readFileSync, readdirSync } from 'node:fs';
import { posix } from 'node:path';
import { parseSync, Visitor } from 'vite';
import type { ESTree } from 'vite';
import { expect, test } from 'vitest';

type Graph = ReadonlyMap<string, readonly string[]>;

function listSpecifiers(file: string, code: string): string[] {
  const { program, errors } = parseSync(file, code);
  expect(errors, file).toEqual([]);
  const specifiers: string[] = [];
  const add = ({ source }: { source: ESTree.Node | null }): void => {
    if (source?.type === 'Literal') specifiers.push(String(source.value));
  };
  new Visitor({ ImportDeclaration: add, ExportNamedDeclaration: add, ExportAllDeclaration: add, ImportExpression: add, TSImportType: add }).visit(program);
  return specifiers;
}

/** Maps each module, except for the tests, to the files and packages that it imports. */
function readImportGraph(root: URL): Graph {
  const files = new Set(readdirSync(root, { recursive: true, encoding: 'utf8' }).filter((file) => /(?<!\.test)\.tsx?$/.test(file)));
  const resolve = (importer: string, specifier: string): string => {
    if (!specifier.startsWith('.')) return specifier;
    const path = posix.join(posix.dirname(importer), specifier.replace(/\?.*/, ''));
    return ['.ts', '.tsx', '/index.ts', '/index.tsx'].map((suffix) => path + suffix).find((file) => files.has(file)) ?? path;
  };
  return new Map([...files].map((file) => [file, listSpecifiers(file, readFileSync(new URL(file, root), 'utf8')).map((specifier) => resolve(file, specifier))]));
}

/** Returns one cycle for each back edge of a depth-first search. */
function findCycles(graph: Graph): string[] {
  const cycles = new Set<string>();
  const finished = new Set<string>();
  const visit = (file: string, path: readonly string[]): void => {
    if (path.includes(file)) return void cycles.add([...path.slice(path.indexOf(file)), file].join(' > '));
    if (finished.has(file)) return;
    for (const imported of graph.get(file) ?? []) visit(imported, [...path, file]);
    finished.add(file);
  };
  for (const file of graph.keys()) visit(file, []);
  return [...cycles];
}

const graph = readImportGraph(new URL('./', import.meta.url));

function findImports(from: RegExp, to: RegExp): string[] {
  return [...graph].filter(([file]) => from.test(file)).flatMap(([file, imports]) => imports.filter((name) => to.test(name)).map((name) => `${file} > ${name}`));
}

test('every kind of import is found and resolved', () => {
  const code = `import 'a'; import type { B } from 'b'; export * from 'c'; export type { D } from 'd'; import('e'); type F = import('f').F;`;
  expect(listSpecifiers('sample.ts', code)).toEqual([...'abcdef']);
  expect(findImports(/^pages\/root/, /boundary/)).toEqual(['pages/root.tsx > ui/components/boundary.tsx']);
});

test('a cycle is found, and a diamond is none', () => {
  expect(findCycles(new Map(Object.entries({ a: ['b'], b: ['c'], c: ['b'] })))).toEqual(['b > c > b']);
  expect(findCycles(new Map(Object.entries({ a: ['b', 'c'], b: ['d'], c: ['d'] })))).toEqual([]);
});

test('lib imports no ui, no pages and no Preact', () => {
  expect(findImports(/^lib\//, /^(ui\/|pages\/|preact)/)).toEqual([]);
});

test('ui imports no pages', () => {
  expect(findImports(/^ui\//, /^pages\//)).toEqual([]);
});

test('there is no import cycle', () => {
  expect(findCycles(graph)).toEqual([]);
});
