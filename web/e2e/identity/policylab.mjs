// Helpers for the tests of the device policy and of invitations.
import { join } from 'node:path'
import { chromium, pictures } from '../lab/index.ts'

export const phone = { viewport: { width: 390, height: 844 }, locale: 'ja-JP', scheme: 'dark' }

/** A Chromium whose pages keep the browser's own APIs. */
export const launchBrowser = () =>
  chromium({ devices: 1, executable: process.env.SOTTO_CHROMIUM, more: ['--ignore-certificate-errors', '--use-fake-ui-for-media-stream'] })

export const runCtl = (server, ...args) => server.ctlJson(...args)

/** Applies a changed policy now instead of at the next token refresh: renaming refreshes the tokens. */
export const refreshTokens = (device) => device.account('rename', device.name)

/** Checks the screen with axe, and saves a screenshot if SOTTO_PICTURES is set. */
export async function review(device, name) {
  if (process.env.SOTTO_PICTURES) await device.page.screenshot({ path: join(pictures, `${name}.png`), animations: 'disabled' })
  await device.audit()
}
