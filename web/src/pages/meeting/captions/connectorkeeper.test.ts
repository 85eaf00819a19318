import { afterEach, expect, test, vi } from 'vitest';
import { Failure } from '../../../lib/api';
import { ConnectorKeeper } from './connectorkeeper';
import type { KeeperContext } from './connectorkeeper';

afterEach(() => vi.useRealTimers());

test.each([['conflict', 0], ['unavailable', 1]])('a lost connector is requested again until the answer %s ends that', async (code, losses) => {
  vi.useFakeTimers();
  const [ask, reportLoss] = [vi.fn().mockResolvedValueOnce({}).mockRejectedValue(new Failure(code)), vi.fn()];
  const connector = { id: 'c', name: 'Captions', role: 'captioner' as const, connector: 'captions', connected: true, tracks: [] };
  const state: KeeperContext['state'] = { people: [connector], screen: 'meeting', room: 'r', role: 'host', link: 'open', breakout: '' };
  await new ConnectorKeeper({ state, room: { ask } }, reportLoss).startConnector('ja');
  await vi.advanceTimersByTimeAsync(600_000);
  expect(ask).toHaveBeenCalledOnce();
  connector.connected = false;
  await vi.advanceTimersByTimeAsync(130_000);
  expect(ask).toHaveBeenLastCalledWith('captioner.start', expect.objectContaining({ language: 'ja', resume: true }));
  expect([ask.mock.calls.length > 2, reportLoss.mock.calls.length, vi.getTimerCount()]).toEqual([losses > 0, losses, 0]);
});
