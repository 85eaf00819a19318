// The whiteboard's editor, and what a meeting puts it through. The tests share one meeting.
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { chromium, firefox, link, pictures, Server, until } from '../lab/index.ts'
import { checkScreen, joinMeeting, openPreview, phone, press } from '../core/meetings/meetingui.mjs'
import { contentsOf, search } from '../lab/secrets.mjs'
import { runCtl } from '../messaging/spaces.mjs'
import { addImage, addText, createNetwork, expectSameDrawing, exportBoard, locatePoints, openMeetingBoard, switchWhiteboards, useTool, waitUntilSaved, waitUntilStored } from './whiteboard.mjs'

const server = new Server()
const options = { timeout: 180_000 }
const markup = '<script>alert(1)</script> & "more"'
const [errors, writes] = [[], []]
let browser, gecko, ann, chie
let kinds = 'pen rectangle arrow note text'

function prepare(page) {
  page.on('pageerror', (error) => errors.push(error.stack))
  page.on('console', (message) => /Content Security Policy/.test(message.text()) && errors.push(message.text()))
  page.on('websocket', (socket) => socket.on('framesent', ({ payload }) => payload.includes('whiteboard.write') && writes.push(...JSON.parse(payload).entries)))
}
const addParticipant = async (name, more) => joinMeeting(await openPreview(browser, server, name, { host: ann, prepare, ...more }))
const expectAdded = (added) => expectSameDrawing([ann, chie], kinds += ` ${added}`)
const pressKeys = async ({ page }, keys) => { for (const key of keys.split(' ')) await page.keyboard.press(key) }

before(async () => {
  [browser] = await Promise.all([chromium(), server.start().then(() => switchWhiteboards(server, 'on'))])
  ann = await addParticipant('Ann Fitzgerald-Okafor', { scheme: 'light', viewport: { width: 1280, height: 860 } })
  chie = await addParticipant('千恵', { viewport: phone, lang: 'ja' })
}, options)

after(async () => {
  await Promise.all([browser?.close(), gecko?.close()])
  await server.stop()
})

test('the editor loads on first use, and the mouse draws, moves, erases and undoes', options, async () => {
  const isLoaded = () => ann.do(() => performance.getEntriesByType('resource').some(({ name }) => name.includes('/meetingboard-')))
  assert.equal(await isLoaded(), false)
  await openMeetingBoard(ann)
  assert.equal(await isLoaded(), true)
  await addText(ann, 'note', [-400, -100], 'Ship the beta to ten customers')
  await addText(ann, 'text', [-500, -240], markup)
  await useTool(ann, 'arrow', [-285, -100], [-190, -100])
  await press(ann, 'board-color-4')
  await useTool(ann, 'rectangle', [-175, -170], [25, -30])
  await press(ann, 'board-color-1')
  await useTool(ann, 'pen', ...Array.from({ length: 40 }, (_, i) => [-480 + 7 * i + 25 * Math.cos(i / 2), 60 + 35 * Math.sin(i / 2)]))
  await checkScreen(chie, 'board-strip')
  await press(chie, 'open-board')
  const drawn = await expectSameDrawing([ann, chie], kinds)
  await useTool(ann, 'select', [-400, -60], [-400, -20])
  await useTool(ann, 'eraser', [-240, -140], [-240, -60])
  await expectSameDrawing([ann, chie], 'pen rectangle note text')
  await pressKeys(ann, 'Control+z')
  assert.notEqual(await expectSameDrawing([ann, chie], kinds), drawn)
  await press(ann, 'board-undo')
  assert.equal(await expectSameDrawing([ann, chie], kinds), drawn)
})

test('the keyboard adds, resizes, selects and deletes, and the handle resizes', options, async () => {
  await ann.page.focus('.wb-surface')
  await pressKeys(ann, '6 Enter ArrowRight Shift+ArrowDown')
  assert.match(await expectSameDrawing([ann, chie], `${kinds} ellipse`), /cx="10" cy="5" rx="80" ry="55"/)
  await useTool(ann, '', [96, 66], [116, 66])
  assert.match(await expectSameDrawing([ann, chie], `${kinds} ellipse`), /rx="90" ry="55"/)
  await pressKeys(ann, 'Escape Shift+N Delete')
  await expectSameDrawing([ann, chie], kinds)
})

test('one finger draws, two zoom, and an IME composition survives the edit of another user', options, async () => {
  const devtools = await chie.page.context().newCDPSession(chie.page)
  const touch = async (...frames) => {
    for (const [i, points] of [...frames, []].entries()) {
      const touchPoints = (await locatePoints(chie, points)).map(([x, y], id) => ({ x, y, id }))
      await devtools.send('Input.dispatchTouchEvent', { type: i === 0 ? 'touchStart' : points.length ? 'touchMove' : 'touchEnd', touchPoints })
    }
  }
  await touch([[70, -20]], [[85, -5]], [[100, -20]], [[130, -50]])
  const readZoom = async () => parseInt(await chie.page.textContent('.wb-zoom'))
  const zoom = await readZoom()
  await touch([[-100, 0], [100, 0]], [[-80, 0], [80, 0]])
  await until('the pinch zooms out', async () => await readZoom() < zoom)
  await press(chie, 'board-note', 'board-color-3')
  await touch([[90, 80]])
  await chie.page.waitForSelector('.wb-text:focus')
  await devtools.send('Input.imeSetComposition', { text: 'らいしゅう', selectionStart: 5, selectionEnd: 5 })
  await ann.page.locator('[data-kind=note]').nth(1).waitFor()
  await pressKeys(ann, 'Shift+N Enter Q 3 Space Escape')
  await chie.page.waitForFunction(() => document.querySelector('.editing').textContent === 'Q3 ')
  await devtools.send('Input.insertText', { text: '来週までに、見積もりを確認する。' })
  await pressKeys(chie, 'Escape')
  await expectAdded('pen note')
  assert.equal(await ann.page.locator('[data-kind=note]').nth(1).textContent(), 'Q3 来週までに、見積もりを確認する。')
})

test('a rotated photo, a transparent PNG and an SVG file become images, and another file is refused', options, async () => {
  const [jpeg, png] = (await ann.do(() => [[4000, 3000, 'jpeg'], [120, 60, 'png']].map(([width, height, type]) => {
    const context = Object.assign(document.createElement('canvas'), { width, height }).getContext('2d')
    for (let i = 0; i < width; i++) Object.assign(context, { fillStyle: `hsl(${i % 90 + 150} 60% 60%)` }).fillRect(i * 997 % width, i * 613 % height, width / 30, width / 30)
    return context.canvas.toDataURL(`image/${type}`).split(',')[1]
  }))).map((data) => Buffer.from(data, 'base64'))
  const rotateClockwise = Buffer.from('ffd8ffe100224578696600004d4d002a00000008000101120003000000010006000000000000', 'hex')
  await ann.page.hover('.wb-surface')
  await ann.page.mouse.wheel(400, 0)
  await ann.page.waitForSelector('.wb-world[style*="-400px"]', { state: 'attached' })
  await ann.page.setInputFiles('.wb input', [
    { name: 'IMG_0001.JPG', mimeType: 'image/jpeg', buffer: Buffer.concat([rotateClockwise, jpeg.subarray(2)]) },
    { name: 'logo.svg', mimeType: 'image/svg+xml', buffer: Buffer.from('<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 8 2"><script>alert(1)</script><foreignObject width="1" height="1"/><circle cx="1" cy="1" r="1"/></svg>') },
    { name: 'misnamed.jpg', mimeType: 'image/jpeg', buffer: png },
    { name: 'notes.png', mimeType: 'image/png', buffer: Buffer.from('not an image') },
  ])
  await ann.page.getByText('“notes.png” could not be added').waitFor()
  const sizes = [...(await expectAdded('image image image')).matchAll(/<image [^>]*width="(\d+)[^>]*height="(\d+)/g)].map(([, width, height]) => `${width}x${height}`)
  assert.deepEqual(sizes, ['300x400', '400x100', '120x60'])
  await press(ann, 'board-fit')
  await useTool(chie, 'hand', [0, 0])
  await ann.page.locator('.wb-cursor', { hasText: '千恵' }).waitFor()
  await checkScreen(ann, 'board-meeting')
  await press(chie, 'board-pen')
  await checkScreen(chie, 'board-phone')
})

test('on a phone, captions leave the tools free, and the marks the tiles', options, async () => {
  await chie.do(() => window.sotto.captions('*'))
  await ann.do((id) => window.sotto.moderate('make-captioner', id), await chie.do(() => window.sotto.state.me))
  await chie.do(() => window.sotto.ask('caption', { speaker: window.sotto.state.me, text: 'We ship the product on Friday, unless the tests fail again.', language: 'en', passage: '1', final: true }))
  for (const selectors of [['.captions', '.wb-dock'], ['.marks', '.stage']]) {
    const [upper, lower] = await Promise.all(selectors.map((selector) => chie.page.locator(selector).boundingBox()))
    assert.ok(upper.y + upper.height <= lower.y, selectors.join(' covers '))
  }
  await checkScreen(chie, 'board-captions')
})

test('the exports have the drawing, and text stays text', options, async () => {
  const [svg, png] = [await exportBoard(chie, 'svg'), await exportBoard(chie, 'png')]
  if (process.env.SOTTO_PICTURES) writeFileSync(join(pictures, 'board-export.png'), png)
  const { width, ...parsed } = await ann.do((text) => {
    const root = new DOMParser().parseFromString(text, 'image/svg+xml').documentElement
    const count = (selector) => root.querySelectorAll(selector).length
    return { width: root.getAttribute('width'), text: root.querySelectorAll('text')[1].textContent, images: count('image'), others: count('script, parsererror, foreignObject') }
  }, String(svg))
  assert.deepEqual(parsed, { text: markup, images: 3, others: 0 })
  assert.ok(Math.abs(png.readUInt32BE(16) - 2 * width) <= 2 && png.length > 100_000)
})

test('the appliance holds none of the text', options, () => {
  const needles = { name: [Buffer.from(ann.name)], text: [0, 1, 2].map((offset) => Buffer.from(markup.slice(offset))) } // each alignment in base64
  assert.deepEqual(search(contentsOf(server, [server.child.pid]), needles), ['name'])
})

test('Firefox joins late, and draws and erases', options, async () => {
  gecko = await firefox()
  const ben = await gecko.person('Ben', link(server, await ann.do(() => window.sotto.state.room), 'Ben', '&microphone=off&camera=off'), {})
  await until('Ben is invited', async () => {
    assert.match(await ben.do(() => document.body.innerText), /whiteboard is in use/)
    return true
  })
  await ben.page.click('[data-action=open-board]')
  await waitUntilSaved(ben)
  await useTool(ben, 'line', [480, -100], [560, -100])
  await useTool(ben, 'pen', [480, 0], [500, 30], [560, 0])
  await checkScreen(ben, 'board-firefox')
  await useTool(ben, 'eraser', [520, -120], [520, -80])
  await addText(ben, 'text', [480, 60], 'Gecko')
  await expectAdded('pen text')
  assert.equal(await ben.do(() => document.querySelectorAll('.wb-elements image').length), 3)
  await ben.do(() => window.sotto.leave())
  await ben.page.close()
})

test('the whiteboard outlasts an upgrade in place, a crash and a reload', options, async () => {
  const readLog = () => ann.do(() => window.sotto.ask('whiteboard.read', { peek: true }))
  for (const interrupt of [() => server.kill().then(() => server.start()), () => runCtl(server, 'node', 'upgrade')]) {
    const { log } = await readLog()
    await interrupt()
    await useTool(ann, 'line', [0, 100], [50, 100])
    await until('another process has the meeting', async () => (await readLog()).log !== log)
    await expectAdded('line')
    await chie.page.reload()
    await openMeetingBoard(await joinMeeting(chie))
    await expectSameDrawing([ann, chie], kinds)
  }
})

test('a malformed entry is reported and harms nothing', options, async () => {
  const write = (sealed, transient) => chie.do((fields) => window.sotto.ask('whiteboard.write', fields).then(() => 'ok', (e) => e.code), { transient, entries: [{ id: 'x', element: 'x', text: '', sealed }] })
  assert.deepEqual([await write('AAAA'), await write('!'), await write('A'.repeat(62_000)), await write('A'.repeat(20_000), true)], ['ok', 'bad_request', 'too_large', 'too_large'])
  await ann.page.getByText('could not be read: 1').waitFor()
  await ann.do((id) => window.sotto.moderate('quiet', id), await chie.do(() => window.sotto.state.me))
  await chie.page.waitForSelector('.wb-tools', { state: 'detached' })
  assert.equal(await write('AAAA'), 'forbidden')
  await ann.do(() => window.sotto.moderate('unquiet'))
  await useTool(chie, 'line', [0, 0], [50, 0])
  await expectAdded('line')
})

test('without encryption, the encrypted drawing is not disclosed, and a breakout room draws on its own', options, async () => {
  await ann.do(() => window.sotto.setEncryption('off'))
  for (const person of [ann, chie]) await press(person, 'consent-agree')
  await ann.page.focus('.wb-surface')
  await pressKeys(ann, 'n ArrowUp')
  await ann.page.getByText('only with end-to-end encryption').waitFor()
  assert.deepEqual(writes.filter(({ text }) => text), [])
  const main = await ann.page.$('.wb')
  await ann.do((id) => window.sotto.openBreakouts([{ name: 'One', participants: [window.sotto.state.me, id] }], 0), await chie.do(() => window.sotto.state.me))
  await main.waitForElementState('hidden')
  await addText(ann, 'note', [0, 0], 'In the clear')
  await expectSameDrawing([ann, chie], 'note')
  await ann.do(() => window.sotto.closeBreakouts(0))
  const [download] = await Promise.all([chie.page.waitForEvent('download'), press(chie, 'breakout-board-svg')])
  assert.match(readFileSync(await download.path(), 'utf8'), /In the clear/)
  await checkScreen(chie, 'board-breakout')
  await ann.do(() => window.sotto.setEncryption('preferred'))
  await expectSameDrawing([ann, chie], kinds)
  assert.deepEqual(errors, [])
})

test('the only participant reloads, also with an unsent change, and leaving erases the copy', options, async () => {
  await chie.page.close()
  const network = createNetwork()
  const dan = await openMeetingBoard(await addParticipant('Dan', { host: null, prepare: network.prepare }))
  await addText(dan, 'note', [-350, 0], 'Agenda')
  await addImage(dan)
  await waitUntilStored(dan, 3)
  await dan.page.reload()
  await press(await joinMeeting(dan), 'open-board')
  await waitUntilSaved(dan)
  await network.setOffline(true)
  await useTool(dan, 'line', [0, 50], [50, 50])
  await waitUntilStored(dan, 4)
  const url = dan.page.url()
  await dan.page.goto('about:blank')
  await network.setOffline(false)
  await dan.page.goto(url)
  await joinMeeting(dan)
  const eve = await addParticipant('Eve', { host: dan })
  for (const person of [eve, dan]) await press(person, 'open-board')
  assert.match(await expectSameDrawing([dan, eve], 'note image line'), /Agenda.*<image /)
  await eve.page.waitForSelector('.wb-problem', { state: 'detached' })
  await dan.do(() => window.sotto.leave())
  await waitUntilStored(dan, 0)
  assert.deepEqual(await dan.do(() => Object.keys(sessionStorage).filter((key) => key.startsWith('sotto.board'))), [])
  await Promise.all([dan.page.close(), eve.page.close()])
})

test('a meeting accepts no images while the organization restricts files', options, async () => {
  await runCtl(server, 'messaging', 'settings', 'set', 'uploads', 'clients=app')
  await ann.page.waitForSelector('[data-action=board-image]', { state: 'detached' })
  await addImage(ann)
  await ann.page.getByText('An image was not saved').waitFor()
  await press(ann, 'board-undo')
  await waitUntilSaved(ann)
})

test('with the chat history hidden, a newcomer gets no earlier message or key, and still sees the whiteboard', options, async () => {
  const welcomes = []
  const collectWelcomes = (page) => page.on('websocket', (socket) => socket.on('framesent', ({ payload }) => {
    if (payload.includes('e2ee.commit') && JSON.parse(payload).welcome) welcomes.push(JSON.parse(payload).chatKeys)
  }))
  const host = await addParticipant('Hana', { host: undefined, prepare: collectWelcomes })
  const send = async (text) => {
    await host.page.locator('textarea').fill(text)
    await host.page.keyboard.press('Enter')
    await host.page.locator('.bubble', { hasText: text }).waitFor()
  }
  await openMeetingBoard(host)
  await addText(host, 'note', [0, 0], 'Agenda')
  await press(host, 'chat')
  await send('About the first candidate')
  await press(host, 'more')
  await checkScreen(host, 'hide-history')
  await press(host, 'hide-history')
  await host.page.getByText('do not see earlier messages').waitFor()

  const guest = await addParticipant('次郎', { host, lang: 'ja' })
  await press(guest, 'open-board')
  await expectSameDrawing([host, guest], 'note')
  await send('Welcome')
  await press(guest, 'chat')
  await guest.page.locator('.bubble', { hasText: 'Welcome' }).waitFor()
  assert.deepEqual(await guest.page.locator('.bubble').allTextContents(), ['Welcome'])
  assert.deepEqual(welcomes, [''])
  await checkScreen(guest, 'history-hidden')

  await press(guest, 'leave')
  await host.page.reload()
  await joinMeeting(host)
  assert.equal(await host.do(() => window.sotto.state.door.history), 'hidden')
  await Promise.all([host.close(), guest.close()])
})
