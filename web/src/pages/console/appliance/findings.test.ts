import { readFileSync, readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { consoleText } from '../../../ui/text/console';
import { setLanguage } from '../../../ui/language';
import { translateFinding } from './findings';

const t = consoleText('appliance/findings');

test('findings are translated with their names, and unknown ones are kept', () => {
  const findings = ['the trunk "the KMS $&" works only on node n1', 'the pin to the region eu leaves no standby for the meetings of a, b', 'node n1 is new'];
  setLanguage('ja');
  expect(findings.map(translateFinding)).toEqual([
    'トランク「the KMS $&」：ノード n1 でのみ動作しています', 'a, b の会議には、「リージョン eu への限定」の条件を満たすスタンバイがありません', 'node n1 is new',
  ]);
  expect(translateFinding('the uplink is nearly full (eth0, 30 Mbit/s): new meetings are refused'))
    .toBe('上り回線（eth0, 30 Mbit/s）の帯域が不足しています。新しい会議の受け付けを停止しています');
  expect(['media', 'the CPU quota is nearly used up (0.5 CPUs): new meetings are refused'].map(translateFinding))
    .toEqual(['メディア', 'CPU クォータ（0.5 コア分）が不足しています。新しい会議の受け付けを停止しています']);
  expect(translateFinding('if this lasts, run `sotto-edge setup cluster` on node n1'))
    .toBe('この状態が続く場合は、ノード n1 で `sotto-edge setup cluster` を実行してください');
  expect(translateFinding('kms: its data went back to 2027-01-01T00:00:00Z, and changes from then until 2027-01-02T00:00:00Z are lost, so closed rooms and revoked credentials may have returned'))
    .toMatch(/^閉鎖したルーム.*（kms）。[^a-z]*2027-01-01T00:00:00Z[^a-z]*$/);
  setLanguage('en');
  expect(findings.map(translateFinding)).toEqual(findings);
});

test('every phrase in the server’s redundancy checks has a translation', () => {
  const root = new URL('../../../../../feature/', import.meta.url);
  const functions = readdirSync(root, { recursive: true, encoding: 'utf8' }).filter((file) => /(?<!_test)\.go$/.test(file)).flatMap((file) =>
    readFileSync(new URL(file, root), 'utf8').split('\nfunc ').slice(1)
      .filter((body) => /member\/(verdict|locations)\.go|redundancy\/builtin\.go/.test(file) || /\.Add(SinglePoint|Unobserved)\(|redundancy\.Service\{/.test(body)));
  // The console does not show the explanation of a positive verdict.
  const phrases = functions.flatMap((body) => body.replace(/^\s*(\/\/|return true,|explanation \+=).*/gm, '').match(/"(\\.|[^"\\\n])*"/g) ?? [])
    .flatMap((literal) => (JSON.parse(literal) as string).split(/%[.\d]*[sdq]/)).filter((phrase) => /\w \w/.test(phrase));
  expect(phrases.length).toBeGreaterThan(70);
  expect(phrases.filter((phrase) => !t.keys.some((english) => english.includes(phrase)))).toEqual([]);
}, 60_000);

test('every literal subject, finding and remedy of the health checks has a translation', () => {
  // Only a relay that runs alone has the findings of relaycluster, and it has no console.
  const sources = ['cmd', 'control', 'feature', 'internal', 'kms', 'signaling', 'turn'].map((name) => new URL(`../../../../../${name}/`, import.meta.url)).flatMap((root) =>
    readdirSync(root, { recursive: true, encoding: 'utf8' }).filter((file) => /(?<!_test)\.go$/.test(file) && !file.includes('/relaycluster/')).map((file) => readFileSync(new URL(file, root), 'utf8')));
  const phrases = sources.filter((source) => /\b(Fault|dependency\.Service)\{/.test(source))
    .flatMap((source) => [...source.replace(/^\/\/.*/gm, '').matchAll(/\b(?:Found|Remedy): +("(?:\\.|[^"\\\n])*")/g)].map((match) => JSON.parse(match[1]!) as string));
  const subjects = sources.flatMap((source) => [...source.matchAll(/Kind: [\w.]+, Subject: "([^"]+)",/g)].map((match) => match[1]!));
  expect(subjects).toContain('disk');
  expect(subjects.filter((subject) => !t.has(subject) && !consoleText('appliance/health').has(`service.${subject}`))).toEqual([]);
  expect(phrases.length).toBeGreaterThan(30);
  expect(phrases.filter((phrase) => !t.keys.some((english) => english.includes(phrase)))).toEqual([]);
}, 60_000);
