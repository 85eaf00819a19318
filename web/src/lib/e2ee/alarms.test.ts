import { expect, test } from 'vitest';
import type { Signaling } from '../meeting/signaling';
import { AlarmReporter } from './alarms';
import { initialEncryption, updateEncryption } from './status';

test('each kind is reported once in 30 s, and a refusal does no harm', () => {
  const sent: unknown[] = [];
  const reporter = new AlarmReporter(((_: string, fields: unknown) => {
    sent.push(fields);
    return Promise.reject(new Error('unknown type'));
  }) as Signaling['request']);
  for (const [kind, now] of [['hidden', 0], ['hidden', 29_999], ['tampered', 29_999], ['hidden', 30_000]] as const) reporter.report(kind, now);
  expect(sent).toEqual([{ alarm: 'hidden' }, { alarm: 'tampered' }, { alarm: 'hidden' }]);
});

test('an alarm is counted although it is already shown, and after it is dismissed', () => {
  const raise = { alarm: { kind: 'hidden', name: 'Eve' } } as const;
  const twice = updateEncryption(updateEncryption(initialEncryption, raise), raise);
  expect(twice.alarms).toHaveLength(1);
  expect(updateEncryption(twice, { set: { alarms: [] } }).alarmCounts).toEqual({ hidden: 2 });
});
