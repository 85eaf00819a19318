// An authenticator app for the console's browser tests.
import { createHmac } from 'node:crypto'

/** RFC 6238, for the time step that is `offset` steps from now. */
export function totp(secret, offset = 0) {
  const bits = [...secret].map((letter) => 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567'.indexOf(letter).toString(2).padStart(5, '0')).join('')
  const counter = Buffer.alloc(8)
  counter.writeBigUInt64BE(BigInt(Math.floor(Date.now() / 30_000) + offset))
  const mac = createHmac('sha1', Buffer.from(bits.match(/.{8}/g).map((byte) => parseInt(byte, 2)))).update(counter).digest()
  return String((mac.readUInt32BE(mac[19] & 15) & 0x7fffffff) % 1e6).padStart(6, '0')
}

export const readTotpKey = async (page) => (await (await page.see('.factor-key code')).innerText()).replaceAll(' ', '')
