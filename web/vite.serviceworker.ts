import { createHash } from 'node:crypto';
import { build } from 'vite';
import type { Plugin, Rolldown } from 'vite';

/** Models, WebAssembly and the PDF viewer are large, and of no use without the appliance. */
const isNeededOffline = (path: string): boolean => /\.(js|css|svg)$/.test(path) && !path.startsWith('/assets/pdf');

/**
 * Builds /service-worker.js with the list of the client's files. Its name is fixed and its content
 * changes with every release, which makes browsers replace it.
 */
export function buildServiceWorker(): Plugin {
  return {
    name: 'sotto-service-worker',
    apply: ({ base }, { command }) => command === 'build' && base === '/', // not for the console
    generateBundle: {
      order: 'post',
      async handler(_options, bundle) {
        const page = String((bundle['index.html'] as Rolldown.OutputAsset).source);
        const files = Object.keys(bundle).map((name) => `/${name}`).filter(isNeededOffline).sort();
        const id = createHash('sha256').update(page + files.join()).digest('hex').slice(0, 16);
        const { output } = await build({
          configFile: false, publicDir: false, logLevel: 'warn',
          define: { clientBuild: JSON.stringify({ id, files, entries: files.filter((path) => page.includes(path)) }) },
          build: {
            write: false, target: this.environment.config.build.target,
            rollupOptions: { input: 'src/pages/offline/serviceworker.ts', output: { format: 'iife' } },
          },
        }) as Rolldown.RolldownOutput;
        this.emitFile({ type: 'asset', fileName: 'service-worker.js', source: output[0].code });
      },
    },
  };
}
