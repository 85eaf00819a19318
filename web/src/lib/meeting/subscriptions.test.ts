import { expect, test, vi } from 'vitest';
import type { Signaling } from './signaling';
import { Subscriptions } from './subscriptions';

function start() {
  const requests: string[] = [];
  const selection = { present: ['a'], wanted: ['a'], wantsAll: true };
  const request = (type: string, body: { tracks: string[]; standing?: { audio?: boolean } }) => {
    requests.push(body.standing ? `standing ${!!body.standing.audio}` : `${type} ${body.tracks.join()}`);
    return Promise.resolve({ missing: [], standing: body.standing?.audio });
  };
  const views = { setHiddenByDefault: vi.fn() };
  const subscriptions = new Subscriptions({ request } as unknown as Signaling, views, () => selection);
  const update = async (change: Partial<typeof selection> = {}) => {
    Object.assign(selection, change);
    subscriptions.update();
    await new Promise((resolve) => setTimeout(resolve));
    return requests.splice(0);
  };
  return { subscriptions, update };
}

const both = { present: ['a', 'b'], wanted: ['a', 'b'] };

test('a join needs no request', async () => {
  const { update } = start();
  expect(await update()).toEqual(['standing true']);
  expect(await update(both)).toEqual([]);
});

test('a subscription that a takeover has lost is requested again', async () => {
  const { subscriptions, update } = start();
  await update();
  subscriptions.confirmStanding(true);
  expect(await update()).toEqual([]);
  subscriptions.confirmStanding(false);
  expect(await update()).toEqual(['standing true']);
});

test('a track that is no longer wanted ends the standing subscription', async () => {
  const { update } = start();
  await update(both);
  expect(await update({ wanted: ['a'], wantsAll: false })).toEqual(['standing false', 'subscribe a', 'unsubscribe b']);
});
