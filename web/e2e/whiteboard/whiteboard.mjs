// Helpers for the tests of whiteboards. Points are relative to the center of the drawing area.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { until } from '../lab/index.ts'
import { press } from '../core/meetings/meetingui.mjs'
import { runCtl } from '../messaging/spaces.mjs'

export const switchWhiteboards = (server, state) => until('the switch is set', () => runCtl(server, 'features', 'set', `whiteboard=${state}`))

export const waitUntilSaved = ({ page }) => page.waitForSelector('.wb[data-state=saved]')

export async function openMeetingBoard(person) {
  await press(person, 'more', 'whiteboard')
  await waitUntilSaved(person)
  return person
}

export async function createBoard(device, title) {
  await press(device, 'new-board')
  await device.page.keyboard.type(`${title}\n`)
  await waitUntilSaved(device)
}

export function locatePoints({ page }, points) {
  return page.evaluate((list) => {
    const { x, y, width, height } = document.querySelector('.wb-surface').getBoundingClientRect()
    return list.map(([dx, dy]) => [Math.round(x + width / 2 + dx), Math.round(y + height / 2 + dy)])
  }, points)
}

export async function useTool(person, tool, ...points) {
  if (tool) await person.page.click(`[data-action=board-${tool}]`)
  const [{ mouse }, [first, ...rest]] = [person.page, await locatePoints(person, points)]
  await mouse.move(...first)
  await mouse.down()
  for (const point of rest) await mouse.move(...point)
  await mouse.up()
}

export async function addText(person, tool, point, text) {
  await useTool(person, tool, point)
  await person.page.waitForSelector('.wb-text:focus')
  await (person.page.keyboard.insertText?.(text) ?? person.page.keyboard.type(text))
  await person.page.keyboard.press('Escape')
}

/** Waits until all show the same SVG, with elements of these kinds, and returns it. */
export function expectSameDrawing(people, kinds) {
  return until('all show the same drawing', async () => {
    const [first, ...others] = await Promise.all(people.map(({ page }) => page.evaluate(() => document.querySelector('.wb-elements').innerHTML)))
    assert.deepEqual([...first.matchAll(/data-kind="(\w+)"/g)].map(([, kind]) => kind).sort(), kinds.split(' ').sort())
    for (const other of others) assert.equal(other, first)
    return first
  }, 30_000)
}

export async function exportBoard(person, format) {
  const [download] = await Promise.all([person.page.waitForEvent('download'), press(person, 'board-export', `board-${format}`)])
  return readFileSync(await download.path())
}

/** Returns `prepare` for a page, and `setOffline`, which unlike the browser's own also ends its WebSockets. */
export function createNetwork() {
  const sockets = []
  let [context, isOffline] = [null, false]
  return {
    prepare(page) {
      context = page.context()
      return page.routeWebSocket(/\/(ws|events)/, (socket) => (isOffline ? socket.close() : sockets.push(socket, socket.connectToServer())))
    },
    async setOffline(value) {
      isOffline = value
      if (value) await Promise.all(sockets.splice(0).map((socket) => socket.close({ code: 4002 })))
      await context.setOffline(value)
    },
  }
}

/** Waits until the browser has stored this number of elements, in the databases and under the names with these prefixes. */
export function waitUntilStored({ page }, count, databasePrefix = 'sotto-board-', namePrefix = '') {
  return until(`${count} elements are stored`, async () => count === await page.evaluate(async (prefixes) => {
    const awaitResult = (request) => new Promise((resolve) => request.addEventListener('success', () => resolve(request.result)))
    const names = []
    for (const { name } of await indexedDB.databases()) {
      if (!name.startsWith(prefixes[0])) continue
      const database = await awaitResult(indexedDB.open(name))
      if (database.objectStoreNames.contains('records')) names.push(...await awaitResult(database.transaction('records').objectStore('records').getAllKeys()))
      database.close()
    }
    return names.filter((name) => name.startsWith(prefixes[1])).length
  }, [databasePrefix, namePrefix]))
}

export function addImage({ page }) {
  const buffer = Buffer.from('<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 8 2"><circle cx="1" cy="1" r="1"/></svg>')
  return page.setInputFiles('.wb input', { name: 'logo.svg', mimeType: 'image/svg+xml', buffer })
}
