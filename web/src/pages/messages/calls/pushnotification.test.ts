import { afterEach, expect, test, vi } from 'vitest';
import texts from '../../../ui/text/en/push.json';
import { showCallNotification } from './pushnotification';

const data = { path: '/messages', sequence: 7 };

afterEach(() => void vi.useRealTimers().unstubAllGlobals());

/** Returns the notification that remains after the push messages. */
async function pushStates(states: string[], shown: object[] = [], sequence = data.sequence): Promise<object | undefined> {
  const registration = {
    getNotifications: async () => shown,
    showNotification: async (title: string, options: object) => { shown[0] = { title, ...options }; },
  } as unknown as ServiceWorkerRegistration;
  for (const state of states) await showCallNotification(registration, { space: 'space', state, data: { ...data, sequence } }, 'en', texts);
  return shown[0];
}

test('a call rings although an earlier one had its sequence number', async () => {
  const shown: object[] = [];
  await pushStates(['ringing', 'declined'], shown);
  vi.setSystemTime(Date.now() + 5 * 60_000);
  expect(await pushStates(['ringing'], shown)).toMatchObject({ title: texts.call, renotify: true });
});

test('a ring that arrives after its outcome is ignored', async () => {
  const shown: object[] = [];
  expect(await pushStates(['missed', 'ringing'], shown)).toMatchObject({ title: texts.callMissed, silent: true });
  expect(await pushStates(['ringing'], shown, data.sequence + 1)).toMatchObject({ title: texts.call, renotify: true });
});

test('a late ring is ignored although its outcome has been dismissed', async () => {
  let stored: Response | undefined;
  vi.stubGlobal('caches', { match: async () => stored?.clone(), open: async () => ({ put: async (_: string, response: Response) => { stored = response; } }) });
  await pushStates(['missed']);
  await pushStates(['declined'], [], data.sequence - 1);
  const late = await pushStates(['ringing']);
  expect(late).toMatchObject({ title: texts.callMissed, silent: true });
  expect(late).not.toHaveProperty('requireInteraction');
  expect(await pushStates(['ringing'], [], data.sequence + 1)).toMatchObject({ title: texts.call });
  vi.setSystemTime(Date.now() + 5 * 60_000);
  expect(await pushStates(['ringing'])).toMatchObject({ title: texts.call });
});

test('the late outcome of an earlier call does not end a ring', async () => {
  const shown: object[] = [];
  await pushStates(['ringing'], shown, data.sequence + 1);
  expect(await pushStates(['missed'], shown)).toMatchObject({ title: texts.call, requireInteraction: true });
});

test('a call that a page has announced does not ring twice', async () => {
  expect(await pushStates(['ringing'], [{ title: 'Alice is calling', data }])).toMatchObject({ title: 'Alice is calling', renotify: false });
});

test('the outcome replaces the ring where the system ignores tags', async () => {
  const shown = new Set<object>();
  const registration = {
    getNotifications: async () => [...shown],
    showNotification: async (title: string, options: object) => void shown.add({ title, ...options, close(this: object) { shown.delete(this); } }),
  } as unknown as ServiceWorkerRegistration;
  for (const state of ['ringing', 'ringing', 'missed']) await showCallNotification(registration, { space: 'space', state, data }, 'en', texts);
  expect([...shown]).toMatchObject([{ title: texts.callMissed }]);
});
