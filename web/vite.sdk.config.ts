import { defineConfig } from 'vite';
import { buildTarget } from './floor/versions.ts';
import { completePackage, inlineFallbacks } from './vite.package.ts';
import { fixTsMls } from './vite.ts-mls.ts';

// The directory dist of the npm package. The appliance also serves sotto.js below /sdk/v1, and a
// breaking change needs a new number there. The build is reproducible.
export default defineConfig({
  // A page cannot load a worker from another origin, so the frame worker is inlined as a blob.
  resolve: { alias: [{ find: /\/sframe\/worker\?worker$/, replacement: '/sframe/worker?worker&inline' }] },
  define: { 'import.meta.env.SDK': 'true' },
  plugins: [fixTsMls(), inlineFallbacks(), completePackage()],
  publicDir: false,
  build: {
    outDir: 'dist/sdk',
    emptyOutDir: true,
    target: buildTarget,
    lib: { entry: { sotto: 'sdk/src/index.ts', server: 'sdk/src/server.ts' }, formats: ['es'], fileName: (_, name) => `${name}.js` },
    license: { fileName: 'THIRD-PARTY-LICENSES.txt' },
    minify: true,
    sourcemap: false,
    reportCompressedSize: false,
  },
});
