// Helpers for the tests of open spaces, pins, photos and the sidebar.
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { root } from '../lab/index.ts'
import { Device } from './messaging.mjs'

export const phone = { viewport: { width: 390, height: 780 }, locale: 'ja-JP', scheme: 'dark' }

export const runCtl = (server, ...args) => promisify(execFile)(server.binary, ['ctl', '-data', server.data, ...args])

export const readSpaceId = ({ page }) => new URL(page.url()).pathname.split('/')[2]

/** Creates an account, which without `inviter` is the first one, and opens its messages. */
export async function openDevice(browser, server, name, { inviter, ...options } = {}) {
  const device = await Device.open(browser, server, name, '/', options)
  await (inviter ? device.signUp(await inviter.invite(device.email)) : device.claim(server))
  await device.page.click('a[href="/messages"]')
  return device
}

/** Runs the accessibility audit, and saves a screenshot. */
export async function inspectScreen(device, name) {
  await device.page.screenshot({ path: join(root, `web/e2e/out/spaces-${name}.png`), animations: 'disabled' })
  await device.audit()
}

/** Calls the messaging API as the device's user, and returns the body of any response. */
export function callApi(device, method, path, body) {
  return device.page.evaluate(async ({ url, ...request }) => {
    const send = async (refused) => fetch(url, {
      ...request, headers: { 'content-type': 'application/json', ...await window.sotto.account.do.authorization(request.method, url, refused) },
    })
    const first = await send(null)
    const response = first.status === 401 ? await send({ authorization: '', nonce: first.headers.get('dpop-nonce') ?? '' }) : first
    return JSON.parse(await response.text() || 'null')
  }, { method, url: `/api/v1/messaging${path}`, body: JSON.stringify(body) })
}
