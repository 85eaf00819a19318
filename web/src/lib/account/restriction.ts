// Whether the organization lets content leave the application on this device (docs/administer/policy.md).

import { Failure } from '../api';

let restricted = false;

export function setRestricted(value: boolean): void {
  restricted = value;
}

/** Reports whether to offer copying, downloading, printing and exporting. */
export function mayExport(): boolean {
  return !restricted;
}

/** Call it before handing content to the clipboard or to a file. */
export function requireExport(): void {
  if (restricted) throw new Failure('device_restricted');
}
