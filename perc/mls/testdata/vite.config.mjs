// Bundles peer.mjs with the web client's ts-mls wrapper and its corrections.
import { fixTsMls } from '../../../web/vite.ts-mls.ts'

export default {
  plugins: [fixTsMls()],
  logLevel: 'error',
  ssr: { noExternal: true },
  build: { ssr: 'peer.mjs', rollupOptions: { output: { entryFileNames: 'peer.mjs', chunkFileNames: '[name].mjs' } } },
}
