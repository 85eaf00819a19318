/**
 * Returns a device's name with the start of its ID, which tells equal browsers apart. The user and an
 * administrator see the same one.
 */
export function labelDevice(id: string, name: string): string {
  return id.startsWith('d_') ? `${name} · ${id.slice(2, 6)}` : name;
}
