import { afterEach, expect, test, vi } from 'vitest';
import { Failure } from '../api';
import type { State } from '../meeting/state';
import { attributeCaption } from './attribution';
import { OwnCaptions } from './owncaptions';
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

test('the roster cannot replace the attribution of an encrypted caption', () => {
  const people = [{ id: 'a', name: 'Ben', connector: 'captions' }, { id: 'b', name: 'Ben' }, { id: 'c', name: 'Cy' }];
  const members = [{ participant: 'a', name: 'Ann' }, { participant: 'b', name: 'Ben' }];
  const state = { people, encryption: { mode: 'encrypted', members, keyHolders: [] } } as unknown as State;
  const caption = { from: 'a', language: 'en', passage: '1', text: 'I agree', final: true, sealed: 'AAAA' };
  expect(['a', 'b', 'c'].map((speaker) => attributeCaption(state, { ...caption, speaker })))
    .toEqual([{ name: 'Ann (Ben)' }, { name: 'Ben', via: 'Ann (Ben)' }, { name: '', via: 'Ann (Ben)' }]);
});

test.each([
  ['e2ee_no_key', {}, [{ speaker: 'a', text: 'Hello', ageMs: 1000 }]],
  ['session_gone', { me: 'b' }, [{ speaker: 'b', text: 'Hello', ageMs: 1000 }]],
  ['session_gone', { breakout: 'aside' }, []],
  ['e2ee_consent', {}, []],
])('a final caption that fails with %s before the change %o is repeated as %o', async (code, change, repeated) => {
  const started: { onresult?(event: object): void }[] = [];
  vi.useFakeTimers().stubGlobal('SpeechRecognition', class {
    static readonly available = async (): Promise<string> => 'available';
    onresult(): void {}
    processLocally(): void {}
    start(): void { started.push(this); }
    abort(): void {}
  });
  let state = {
    screen: 'meeting', link: 'open', me: 'a', breakout: '', own: { microphone: { on: true } }, consent: { pending: [] }, encryption: {}, recording: { active: true },
  } as unknown as State;
  const [ask, subscribe, onFailure] = [vi.fn().mockResolvedValueOnce({}).mockRejectedValueOnce(new Failure(code)), vi.fn(), vi.fn()];
  const track = {} as MediaStreamTrack;
  void new OwnCaptions({ store: { get: () => state, subscribe }, room: { ask }, publishing: { trackFor: () => track } }, 'en', onFailure);
  await vi.advanceTimersByTimeAsync(0);
  started[0]!.onresult!({ resultIndex: 0, results: [Object.assign([{ transcript: 'Hello' }], { isFinal: true })] });
  state = { ...state, ...change };
  subscribe.mock.lastCall![0]();
  await vi.advanceTimersByTimeAsync(100_000);
  expect(ask.mock.calls.filter(([type]) => type === 'caption').slice(1).map(([, fields]) => fields)).toMatchObject(repeated);
  expect(onFailure).not.toHaveBeenCalled();
});
