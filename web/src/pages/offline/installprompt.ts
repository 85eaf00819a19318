import { Signal } from '../../ui/signal';

interface InstallPrompt extends Event { prompt(): Promise<unknown> }

/** Chromium's offer to install the application. It may come before the shell has loaded. */
export const installPrompt = new Signal<InstallPrompt | null>(null);

export function captureInstallPrompt(): void {
  addEventListener('beforeinstallprompt', (event) => {
    event.preventDefault(); // or a phone would also ask guests
    installPrompt.set(event as InstallPrompt);
  });
  addEventListener('appinstalled', () => installPrompt.set(null));
}
