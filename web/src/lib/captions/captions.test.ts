import { afterEach, expect, test, vi } from 'vitest';
import { PassageWriter } from './passages';
import type { PassageUpdate } from './passages';
import { checkLanguage, installLanguage, recognizeSpeech } from './recognizer';

afterEach(() => vi.useRealTimers().unstubAllGlobals());

test('a recognizer without processLocally is never used', async () => {
  const used = vi.fn(async () => 'available');
  const remote = Object.assign(class { readonly start = used; }, { available: used, install: used });
  vi.stubGlobal('SpeechRecognition', remote).stubGlobal('webkitSpeechRecognition', remote);
  expect([await checkLanguage('en-US'), await installLanguage('en-US')]).toEqual(['unavailable', false]);
  expect(await recognizeSpeech({} as MediaStreamTrack, 'en-US', new AbortController().signal, () => {})).toBe('aborted');
  expect(used).not.toHaveBeenCalled();
});

test('interim results are throttled, and an unfinished utterance becomes final once', () => {
  vi.useFakeTimers();
  const sent: PassageUpdate[] = [];
  const writer = new PassageWriter((update) => sent.push(update));
  for (const text of ['a', 'a b', ' a\nb\u202e c']) writer.write(text, false);
  vi.advanceTimersByTime(5000);
  writer.finish();
  writer.finish();
  expect(sent.map(({ text, final }) => [text, final])).toEqual([['a', false], ['a b c', false], ['a b c', true]]);
  expect(sent[2]).toMatchObject({ passage: sent[0]!.passage, ageMs: 5000 });
});

test.each(['word ', '会議です。', '𠮷'])('a long utterance of %s is split without loss', (unit) => {
  const sent: string[] = [];
  new PassageWriter(({ text }) => sent.push(text)).write(unit.repeat(999), true);
  expect(sent.join(unit.endsWith(' ') ? ' ' : '')).toBe(unit.repeat(999).trim());
  expect(sent.filter((text) => [...text].length > 200 || !text.endsWith(unit.trim()))).toEqual([]);
});
