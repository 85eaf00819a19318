import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative, resolve } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { scanDependencies, scanScript } from './floor/dependencies.ts';
import { scanProject, scanStyles } from './floor/scan.ts';

/** `without` says what happens without the features. If they need a guard, `files` lists the sources or packages that have one. */
interface Fallback { without: string; features: string[]; files?: string[]; test?: string }

const fallbacks = JSON.parse(readFileSync('floor/fallbacks.json', 'utf8')) as Fallback[];
const advice = 'avoid the feature, or add a fallback and list it in floor/fallbacks.json';

const lacksFallback = (feature: string, file = ''): boolean =>
  !fallbacks.some(({ features, files }) => features.some((listed) => `${feature}.`.startsWith(`${listed}.`)) && (files?.includes(file) ?? true));

test('every API that a supported browser lacks has a fallback', { timeout: 300_000 }, () => {
  const uses = scanProject(resolve('tsconfig.json'));
  expect(uses).not.toEqual([]);
  expect(uses.filter(([feature, file]) => lacksFallback(feature, relative('.', file))), advice).toEqual([]);
});

test.each(['vite.config.ts', 'vite.console.config.ts'])('so has every such API in the dependencies of %s', { timeout: 300_000 }, async (config) => {
  const uses = await scanDependencies(config);
  expect(uses).toContainEqual(['Element.moveBefore', 'preact']);
  expect([...new Set(uses.filter((use) => lacksFallback(...use)).map(String))], advice).toEqual([]);
});

test('every guard names its test', () => {
  expect(fallbacks.filter((fallback) => fallback.files && !existsSync(fallback.test ?? ''))).toEqual([]);
});

test('every style that a supported browser lacks has a fallback', () => {
  const sheets = readdirSync('src', { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.css'));
  const used = sheets.flatMap((name) => scanStyles(readFileSync(join('src', name), 'utf8')));
  expect(used).toContain('css.types.color.light-dark');
  expect(used.filter((feature) => lacksFallback(feature)), advice).toEqual([]);
});

test('the scan finds globals, members, events, algorithms and markup, and no namesakes', { timeout: 300_000 }, () => {
  const dir = mkdtempSync(join(tmpdir(), 'sotto-floor-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  writeFileSync(join(dir, 'tsconfig.json'), '{ "compilerOptions": { "lib": ["ESNext", "DOM"] } }');
  writeFileSync(join(dir, 'page.tsx'), `
    new WebTransport(''); AbortSignal.any([]); Promise.withResolvers(); document.body.checkVisibility();
    document.addEventListener('scrollend', print); crypto.subtle.generateKey('Ed25519', true, []);
    ({ setSinkId() {} }).setSinkId(); Promise.any([]);
    const { setAppBadge, language: vibrate } = navigator, { groupBy: group } = Object;
    <dialog closedby="any" open onScrollEnd={print}><input type="week" /></dialog>;`);
  expect(scanProject(join(dir, 'tsconfig.json')).map(([feature]) => feature)).toEqual([
    'WebTransport', 'AbortSignal.any_static', 'Promise.withResolvers', 'Element.checkVisibility', 'Document.scrollend_event', 'SubtleCrypto.generateKey.ed25519',
    'Navigator.setAppBadge', 'Object.groupBy', 'html.elements.dialog.closedby', 'Element.scrollend_event', 'html.elements.input.type_week',
  ]);
});

test('the scan of a script finds globals, static members and methods, and skips comments', () => {
  expect(scanScript('new WebTransport(URL.parse(a));b.transferToFixedLength(JSON.parse(c));d.map(e)\n// Promise.try(f)'))
    .toEqual(['URL.parse_static', 'WebTransport', 'ArrayBuffer.transferToFixedLength']);
});
