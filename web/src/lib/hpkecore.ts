// The parts of @hpke/core that are in use. Import them from here, because vite.hpke.ts shares this module between bundles.

export { Aes128Gcm, Aes256Gcm, CipherSuite, DhkemP256HkdfSha256, DhkemX25519HkdfSha256, ExportOnly, HkdfSha256 } from '@hpke/core';
