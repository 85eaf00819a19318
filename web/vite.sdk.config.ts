import { defineConfig } from 'vite';
import { fixTsMls } from './vite.ts-mls.ts';

// The SDK as one module without dependencies. Served below /sdk/v1: what breaks
// those who use it is a new number. Same sources, same bytes, as for the page.
export default defineConfig({
  // A page cannot load a worker from another origin, so the frame worker is inlined as a blob.
  resolve: { alias: [{ find: /\/sframe\/worker\?worker$/, replacement: '/sframe/worker?worker&inline' }] },
  plugins: [fixTsMls()],
  publicDir: false,
  build: {
    outDir: 'dist/sdk',
    emptyOutDir: true,
    target: ['chrome123', 'firefox128', 'safari17.5'],
    lib: { entry: 'sdk/src/index.ts', formats: ['es'], fileName: () => 'sotto.js' },
    // Blurring takes a worker, and a page gets workers of its own origin only: nothing in the SDK turns it on.
    rollupOptions: { external: [/blur\/blur$/] },
    minify: true,
    sourcemap: false,
    reportCompressedSize: false,
  },
});
