import { afterEach, expect, test, vi } from 'vitest';
import type { State } from '../state';
import { encryptionAnnouncer } from './announce';
import { initialEncryption } from './status';

vi.mock('../settings', () => ({ rememberPin() {} }));
afterEach(() => vi.unstubAllGlobals());

test('a stronger policy keeps the fingerprint of the identity service in the link', () => {
  const replaceState = vi.fn();
  vi.stubGlobal('location', { pathname: '/m/room', search: '', hash: '#id=abc.def' });
  vi.stubGlobal('history', { replaceState });
  const announce = encryptionAnnouncer({ notice() {}, playWarning() {} });
  announce({ screen: 'meeting', room: 'room', encryption: { ...initialEncryption, pin: 'required' } } as State);
  expect(replaceState).toHaveBeenCalledWith(null, '', '/m/room#e2ee=required&id=abc.def');
});
