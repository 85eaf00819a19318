import { createRequire } from 'node:module';
import type { Plugin } from 'vite';

interface Entry {
  hexcode: string; emoji: string; label: string; type: number; version: number;
  tags?: string[]; group?: number; order?: number; tone?: number | number[]; skins?: Entry[];
}

const moduleId = 'virtual:emoji';
/** It names the package, so that the notices include it. */
const resolvedId = '\0node_modules/emojibase-data/emoji';
/** Skin tones and hair styles, which are not used alone. */
const componentGroup = 2;

const readData = <T>(path: string): T => createRequire(import.meta.url)(`emojibase-data/${path}.json`) as T;

/** Emojibase appends a variation selector that keyboards omit, and reactions are compared as strings. */
const readText = ({ type, hexcode, emoji }: Entry): string => (type === 1 ? String.fromCodePoint(...hexcode.split('-').map((hex) => parseInt(hex, 16))) : emoji);

function listEmoji(): object[] {
  const japanese = new Map(readData<Entry[]>('ja/data').map((entry) => [entry.hexcode, entry]));
  const codeSets = ['iamcal', 'github', 'emojibase'].map((name) => readData<Record<string, string | string[]>>(`en/shortcodes/${name}`));
  const entries = readData<Entry[]>('en/data').filter(({ group = componentGroup }) => group !== componentGroup);
  const owners = new Map<string, string>(); // where the sets disagree, the first one decides
  for (const [hexcode, codes] of codeSets.flatMap((set) => Object.entries(set))) {
    for (const code of [codes].flat()) if (!owners.has(code)) owners.set(code, hexcode);
  }
  return entries.sort((a, b) => (a.order ?? 0) - (b.order ?? 0)).map((entry) => {
    const { hexcode, group, version, label, tags = [], skins } = entry;
    const translated = japanese.get(hexcode);
    return {
      text: readText(entry), group, version, names: { en: label, ja: translated?.label }, tags: [...tags, ...translated?.tags ?? []],
      codes: [...new Set(codeSets.flatMap((set) => set[hexcode] ?? []))].filter((code) => owners.get(code) === hexcode),
      tones: skins?.filter(({ tone }) => typeof tone === 'number').map(readText),
    };
  });
}

/** Provides `virtual:emoji`: the part of Emojibase that the picker uses. */
export function provideEmoji(): Plugin {
  return {
    name: 'sotto-emoji',
    resolveId: (id) => (id === moduleId ? resolvedId : null),
    load: (id) => (id === resolvedId ? `export default JSON.parse(${JSON.stringify(JSON.stringify(listEmoji()))})` : null),
  };
}
