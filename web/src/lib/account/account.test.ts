import { afterEach, expect, test, vi } from 'vitest';
import { Account } from './account';

class FakeWorker {
  static last: FakeWorker;
  onerror: (() => void) | null = null;
  constructor() {
    FakeWorker.last = this;
  }
  postMessage(): void {}
}

afterEach(() => vi.unstubAllGlobals());

test('without its worker everybody is a guest, and nobody waits for it', async () => {
  vi.stubGlobal('navigator', {});
  vi.stubGlobal('Worker', FakeWorker);
  vi.stubGlobal('document', { addEventListener() {}, querySelector: () => null });
  vi.stubGlobal('addEventListener', () => {});
  const account = new Account();
  const asked = account.do.authorization('POST', '/api/v1/meetings', null);
  FakeWorker.last.onerror!();
  await expect(asked).rejects.toMatchObject({ code: 'internal' });
  await expect(account.do.authorization('POST', '/api/v1/meetings', null)).rejects.toMatchObject({ code: 'internal' });
  expect(account.state.service).toBe('none');
});
