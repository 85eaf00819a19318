import type { State } from '../../../lib/meeting/state';
import { hasViewerLink } from '../viewerlink';
import type { Destination } from './livestream';

export type Protection = 'encrypted' | 'unencrypted' | 'fallback' | 'required' | 'zero-trust' | 'viewer-link';

/** Returns what a stream to a destination would mean for the meeting's encryption. */
export function findProtection(state: State, destination: Destination | undefined): Protection {
  const { pin, mode, policy } = state.encryption;
  if (pin === 'zero-trust') return pin;
  if (pin === '' && (policy === 'off' || mode === 'unsupported')) return 'unencrypted';
  if (destination?.certified) return 'encrypted';
  return pin || (hasViewerLink(state) ? 'viewer-link' : 'fallback');
}

export const forbidsStream = (protection: Protection): boolean => protection === 'required' || protection === 'zero-trust' || protection === 'viewer-link';
