// Translates the findings of the cluster status. They come as English sentences, from nodes that may
// run different releases.

import { consoleText } from '../../../ui/text/console';

const t = consoleText('appliance/findings');

// {phrase} is translated in turn, {name} is any text, and other placeholders are single words.
const patterns = t.keys.map((key) => {
  const source = key.replace(/[.*+?^$()|[\]\\]/g, '\\$&')
    .replace(/\{(\w+)\}/g, (_, name: string) => `(?<${name}>${name === 'phrase' || name === 'name' ? '.+' : '\\S+'})`);
  return { key, pattern: new RegExp(`^${source}$`) };
});

/** Returns a finding or a remedy in the console's language. An unknown one is returned as it is. */
export function translateFinding(text: string): string {
  for (const { key, pattern } of patterns) {
    const match = pattern.exec(text);
    if (!match) continue;
    const phrase = match.groups?.['phrase'];
    return t(key, { ...match.groups, phrase: phrase ? translateFinding(phrase) : '' });
  }
  return text;
}
