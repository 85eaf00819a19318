import { defineConfig } from 'vite';
import client from './vite.config.ts';

// The admin console: a second bundle, built with the web client's settings into dist/console.
export default defineConfig({
  ...client,
  root: 'src/pages/console',
  base: '/console/',
  build: { ...client.build, outDir: '../../../dist/console', chunkSizeWarningLimit: 1000 },
  server: {},
});
