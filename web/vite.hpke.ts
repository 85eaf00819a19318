import { build } from 'vite';
import type { Plugin, Rolldown } from 'vite';
import { notePackages } from './vite.notices.ts';
import { fixTsMls } from './vite.ts-mls.ts';

/**
 * Builds src/lib/hpkecore.ts as one file that the page and its workers import. Vite bundles each
 * worker separately, which would put the library into the first load twice.
 */
export function shareHpke(): { page: Plugin; worker: () => Plugin } {
  let path = ''; // stays empty for the console and the development server
  const redirect = (): Plugin => ({
    name: 'sotto-shared-hpke',
    enforce: 'pre',
    resolveId: (source) => (path && source.endsWith('/hpkecore') ? { id: path, external: 'absolute' } : null),
  });
  const page: Plugin = {
    ...redirect(),
    apply: ({ base }, { command }) => command === 'build' && base === '/',
    async buildStart() {
      const { output: [{ fileName, code }] } = await build({
        configFile: false, publicDir: false, logLevel: 'warn', plugins: [fixTsMls(), notePackages()],
        build: {
          write: false, target: this.environment.config.build.target,
          rollupOptions: { input: 'src/lib/hpkecore.ts', preserveEntrySignatures: 'strict' },
        },
      }) as Rolldown.RolldownOutput;
      path = `/${fileName}`;
      this.emitFile({ type: 'asset', fileName, source: code });
    },
  };
  return { page, worker: redirect };
}
