import { afterEach, expect, test, vi } from 'vitest';
import type { State } from '../../lib/meeting/state';
import { encryptionAnnouncer } from './announce';
import { initialEncryption } from '../../lib/e2ee/status';

vi.mock('../../lib/e2ee/roommemory', () => ({ rememberEncrypted() {} }));
afterEach(() => vi.unstubAllGlobals());

test('a stronger policy keeps the fingerprint of the identity service in the link', () => {
  const replaceState = vi.fn();
  vi.stubGlobal('location', { pathname: '/m/room', search: '', hash: '#id=abc.def' });
  vi.stubGlobal('history', { replaceState });
  const announce = encryptionAnnouncer({ notice() {}, dismissNotice() {}, playWarning() {} });
  announce({ screen: 'meeting', room: 'room', encryption: { ...initialEncryption, pin: 'required' } } as State);
  expect(replaceState).toHaveBeenCalledWith(null, '', '/m/room#e2ee=required&id=abc.def');
});

test('the notice that encryption is on again is dismissed by the next fallback', () => {
  const shown = new Set<string>();
  const announce = encryptionAnnouncer({ notice: (text) => shown.add(text), dismissNotice: (text) => shown.delete(text), playWarning() {} });
  const setMode = (mode: State['encryption']['mode']) => announce({ screen: 'meeting', room: 'room', encryption: { ...initialEncryption, mode } } as State);
  setMode('fallback');
  setMode('encrypted');
  expect([...shown]).toEqual(['End-to-end encryption is on again']);
  setMode('fallback');
  expect([...shown]).toEqual([]);
});
