// Finds the features that a browser at the floor lacks in the bundled code of dependencies.

import { build } from 'vite';
import type { Plugin } from 'vite';
import { missingApis, supportedMembers } from './features.ts';

/** The features whose names a package uses for something else. */
const namesakes: Record<string, string[]> = {
  '@hpke/core': ['ScreenOrientation.lock'],
  '@noble/ed25519': ['Uint8Array.fromHex', 'Uint8Array.toHex'],
  'lib0': ['RegExp.escape'],
  'pdfjs-dist': [
    'FileSystemEntry.copyTo', 'IntersectionObserverEntry.isVisible', 'Metadata', 'PushMessageData.bytes', 'Request.bytes', 'Window.dump', 'WorkerGlobalScope.dump',
  ],
  'ts-mls': ['InternalError'],
  'yjs': ['Iterator.toArray'],
};

/** Without types, a method is recognized only if no supported API has its name. */
export function scanScript(script: string): string[] {
  const code = script.replace(/^\s*(\/\/|\/?\*(?=[\s*])).*/gm, '');
  const collect = (pattern: RegExp): Set<string> => new Set([...code.matchAll(pattern)].map((match) => match[1]!));
  const globals = collect(/\b(?:new|typeof|instanceof|extends) ([A-Z]\w+)/g);
  const paths = collect(/\b(?=([A-Z]\w+\.\w+))/g);
  const calls = collect(/\.(\w+)(?:\?\.)?\(/g);
  for (const path of paths) globals.add(path.split('.')[0]!);
  return missingApis.filter((path) => {
    const [owner = '', member, detail] = path.split('.');
    if (!member) return globals.has(owner);
    if (path === 'ReadableStream.@@asyncIterator') return /\bfor await\b/.test(code);
    return !detail && (paths.has(path.replace(/_static$/, '')) || (calls.has(member) && !supportedMembers.has(member)));
  });
}

/** Builds in memory, and returns the missing features in what remains after tree shaking, each with the package. */
export async function scanDependencies(configFile: string): Promise<[feature: string, name: string][]> {
  const uses: [string, string][] = [];
  const scanFile = (path: string, code: string): void => {
    const name = /.*node_modules\/((?:@[^/]+\/)?[^/]+).*\.[cm]?js$/.exec(path)?.[1];
    if (name) for (const feature of scanScript(code)) uses.push([feature, name]);
  };
  const scanner: Plugin = {
    name: 'scan-dependencies',
    generateBundle(_, bundle) {
      for (const file of Object.values(bundle)) {
        if (file.type === 'asset') scanFile(file.originalFileNames[0] ?? '', Buffer.from(file.source).toString());
        else for (const [path, { code }] of Object.entries(file.modules)) scanFile(path, code ?? '');
      }
    },
  };
  await build({ configFile, logLevel: 'error', build: { write: false, minify: false }, plugins: [scanner], worker: { plugins: () => [scanner] } });
  return uses.filter(([feature, name]) => !namesakes[name]?.includes(feature));
}
