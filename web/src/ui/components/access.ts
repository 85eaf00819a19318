import { createContext } from 'preact';
import { useContext } from 'preact/hooks';

/** False on a read-only page, which hides the buttons and disables the forms that are marked `write`. */
export const WriteAccess = createContext(true);

export function useCanWrite(): boolean {
  return useContext(WriteAccess);
}
