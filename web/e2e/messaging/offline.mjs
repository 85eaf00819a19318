// Helpers for the tests of the offline cache and the service worker.
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { chromium, until } from '../lab/index.ts'

/** The full browser with its own media API. A service worker needs a certificate without errors. */
export const startTrustingChromium = () => chromium({ devices: 1, more: ['--ignore-certificate-errors'] })

/**
 * A TCP relay to a server, for which it can stand in. Unlike a browser's offline emulation, it also
 * cuts off workers. Its modes are `up`, `down` (connections are reset) and `hanging` (nothing is answered).
 */
export async function startLink(server) {
  const sockets = new Set()
  let mode = 'up'
  const track = (socket) => sockets.add(socket.on('error', () => {}).on('close', () => sockets.delete(socket)))
  const listener = createServer({ noDelay: true }, (near) => {
    track(near)
    if (mode === 'down') near.destroy()
    if (mode !== 'up') return
    const far = connect({ port: new URL(server.url).port, host: '127.0.0.1', noDelay: true })
    track(far)
    for (const [from, to] of [[near, far], [far, near]]) from.on('close', () => to.destroy()).pipe(to)
  }).listen(0, '127.0.0.1').unref()
  await once(listener, 'listening')
  return {
    url: `https://localhost:${listener.address().port}`,
    setMode(next) {
      mode = next
      for (const socket of sockets) socket[mode === 'hanging' ? 'unpipe' : 'destroy']()
    },
  }
}

/** Runs in a page. Decrypts the cache with the key in the vault, and returns its records by name. */
export async function dumpCache() {
  const { account } = window.sotto
  const cache = account.remote('cache')
  const names = await cache.listNames(account.state.device, '')
  return Object.fromEntries(await Promise.all(names.map(async (name) => [name, await cache.read(account.state.device, name)])))
}

/** Waits until the cache has all the texts of `present`, and none of `absent`. */
export function awaitCached({ page }, present, absent = []) {
  return until(`the cache has [${present}] and not [${absent}]`, async () => {
    const text = Object.values(await page.evaluate(dumpCache)).join()
    return present.every((part) => text.includes(part)) && !absent.some((part) => text.includes(part))
  })
}

export function awaitServiceWorker({ page }) {
  return until('the service worker has the page', () => page.evaluate(async () =>
    navigator.serviceWorker.controller?.state === 'activated' && Boolean(await caches.match('/', { ignoreVary: true }))))
}

/**
 * Waits for the worker that a change of language registers. Chromium replaces a worker when that is idle, which
 * can take half a minute. Until then, a navigation can hang, but only if Playwright is attached to the workers.
 */
export async function awaitWorkerOfLanguage({ page }, language) {
  const session = await page.context().newCDPSession(page)
  await session.send('ServiceWorker.enable')
  await until(`the service worker's language is ${language}`, async () => {
    const { waiting, active } = await page.evaluate(async () => {
      const { waiting, active } = await navigator.serviceWorker.getRegistration()
      return { waiting: Boolean(waiting), active: active.state === 'activated' && active.scriptURL }
    })
    if (waiting) await session.send('ServiceWorker.stopAllWorkers')
    return active && active.endsWith(`=${language}`)
  })
  await session.detach()
}

/** Lists the databases, the caches and the scopes of service workers. */
export function listStorage({ page }) {
  return page.evaluate(async () => [
    ...(await indexedDB.databases()).map(({ name }) => name), ...await caches.keys(),
    ...(await navigator.serviceWorker.getRegistrations()).map(({ scope }) => new URL(scope).pathname),
  ].sort())
}
