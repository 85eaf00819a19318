// The viewer of images, videos and PDF documents.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { floorScript } from '../core/compat/floor.mjs'
import { chromium, firefox, Server, until } from '../lab/index.ts'
import { Device, password as accountPassword } from './messaging.mjs'
import { needsTool, toolPath } from '../lab/require.mjs'
import { inspectScreen, openDevice, phone } from './spaces.mjs'

const server = new Server()
const options = { timeout: 240_000 }
const incidents = []
let browser
let alice
let bob // Japanese, on a phone

const createFile = (name, mimeType, content) => ({ name, mimeType, buffer: Buffer.from(content) })
const openFile = async (device, name) => device.click('view', await device.see('.msg-row:not(.pending) .msg-file', name))
const countDarkPixels = ({ page }) => page.locator('.pdf-page canvas').first()
  .evaluate((canvas) => {
    const context = new OffscreenCanvas(canvas.width, canvas.height).getContext('2d')
    context.drawImage(canvas, 0, 0)
    return context.getImageData(0, 0, canvas.width, canvas.height).data.filter((red, i, data) => i % 4 === 0 && red < 100 && data[i + 3] > 0).length
  })

async function shareFiles(...files) {
  await alice.attach(...files)
  await alice.sendFiles(files.length)
}

/** One page with a script, and with Japanese text in a font that is not embedded. */
const writePdf = (trailer = '') => `%PDF-1.4
1 0 obj <</Type/Catalog/Pages 2 0 R/OpenAction<</S/JavaScript/JS(app.alert(1))>>>> endobj
2 0 obj <</Type/Pages/Kids[3 0 R]/Count 1>> endobj
3 0 obj <</Type/Page/Parent 2 0 R/MediaBox[0 0 200 100]${trailer ? '' : '/Contents 4 0 R'}/Resources<</Font<</F 5 0 R>>>>>> endobj
4 0 obj <</Length 41>> stream
BT /F 24 Tf 20 40 Td <93fa967b8cea> Tj ET
endstream endobj
5 0 obj <</Type/Font/Subtype/Type0/BaseFont/MS-Gothic/Encoding/90ms-RKSJ-H/DescendantFonts[<</Type/Font/Subtype/CIDFontType2/BaseFont/MS-Gothic
/CIDSystemInfo<</Registry(Adobe)/Ordering(Japan1)/Supplement 2>>/FontDescriptor<</Type/FontDescriptor/FontName/MS-Gothic/Flags 4>>>>]>> endobj
trailer <</Root 1 0 R${trailer}>>
%%EOF`

/** The trailer entries of the standard security handler, revision 2, which uses RC4. */
function requirePassword(password) {
  const padding = Buffer.from('28bf4e5e4e758a4164004e56fffa01082e2e00b6d0683e802f0ca9fe6453697a', 'hex')
  const key = createHash('md5').update(Buffer.concat([Buffer.from(password), padding], 32)).update(padding).update('ffffffff01', 'hex').digest()
  const state = [...Array(256).keys()]
  let j = 0
  const swap = (i, offset) => {
    j = (j + state[i] + offset) % 256
    ;[state[i], state[j]] = [state[j], state[i]]
    return state[(state[i] + state[j]) % 256]
  }
  for (let i = 0; i < 256; i++) swap(i, key[i % 5])
  j = 0
  const check = padding.map((byte, i) => byte ^ swap(i + 1, 0))
  return `/ID[<01><01>]/Encrypt<</Filter/Standard/V 1/R 2/P -1/O<${padding.toString('hex')}>/U<${check.toString('hex')}> >>`
}

before(async () => {
  ;[browser] = await Promise.all([chromium({ devices: 1 }), server.start()])
  alice = await openDevice(browser, server, 'Alice Moreau')
  bob = await openDevice(browser, server, 'Bob Ito', { inviter: alice, ...phone })
  for (const event of ['dialog', 'popup', 'frameattached']) bob.page.on(event, () => incidents.push(event))
  bob.page.on('console', (message) => /Content Security Policy/.test(message.text()) && incidents.push(message.text()))
  await alice.createGroup('Files', ['Bob'])
  await bob.openSpace('Files')
}, options)

after(async () => {
  await browser?.close()
  await server.stop()
})

test('an image opens at full size, zooms and saves, and a video plays (C17)', { ...options, skip: needsTool('ffmpeg') }, async () => {
  const encode = (size, format) => execFileSync('ffmpeg', `-v error -f lavfi -i testsrc=size=${size}:rate=5:duration=2 ${format} -`.split(' '))
  await shareFiles(createFile('chart.png', 'image/png', encode('1200x800', '-frames 1 -c png -f image2')), createFile('clip.webm', 'video/webm', encode('160x120', '-c vp8 -f webm')))
  const { page } = bob
  await openFile(bob, 'chart.png')
  await page.waitForFunction(() => document.querySelector('.file-stage img')?.naturalWidth === 1200)
  await inspectScreen(bob, 'viewer-image')
  await bob.click('zoom-in')
  assert.equal((await page.locator('.file-stage img').boundingBox()).width, 1.5 * phone.viewport.width)
  const [download] = await Promise.all([page.waitForEvent('download'), bob.click('download', page.locator('.file-viewer'))])
  assert.equal(download.suggestedFilename(), 'chart.png')
  await bob.click('next')
  await page.waitForFunction(() => document.querySelector('.file-stage video')?.currentTime > 0)
  await page.keyboard.press('ArrowLeft')
  await bob.see('.file-viewer h2', 'chart.png')
  await page.keyboard.press('Escape')
  await bob.see('[data-action=view]:focus')
  await inspectScreen(bob, 'viewer-cards')
})

test('a PDF document loads its engine on first use, and draws the pages in view', options, async () => {
  const printer = await alice.page.context().newPage()
  await printer.setContent(Array.from({ length: 30 }, (_, i) => `<h1 style="margin: 1em; break-before: page">Chapter ${i + 1}. 議事録</h1>`).join(''))
  await shareFiles(createFile('report.pdf', 'application/pdf', await printer.pdf({ format: 'A5', landscape: true })))
  await printer.close()
  for (const device of [alice, bob]) {
    const { page } = device
    assert.deepEqual(await page.evaluate(() => performance.getEntriesByType('resource').filter(({ name }) => name.includes('/pdf'))), [])
    await openFile(device, 'report.pdf')
    await device.see('.pdf-text', 'Chapter 1.')
    assert.ok(await countDarkPixels(device) > 50)
    await page.locator('.pdf-text').first().selectText()
    await inspectScreen(device, `viewer-pdf-${device === bob ? 'phone' : 'desktop'}`)
    await page.keyboard.press('End')
    await device.see('.pdf-text', 'Chapter 30.')
    await page.locator('.pdf-text', { hasText: 'Chapter 1.' }).waitFor({ state: 'detached' })
    await device.click('close')
  }
})

test('a protected document asks for its password', options, async () => {
  await shareFiles(createFile('payslip.pdf', 'application/pdf', writePdf(requirePassword('right'))))
  await openFile(bob, 'payslip.pdf')
  for (const [password, result] of [['wrong', 'form [role=alert]'], ['right', 'canvas']]) {
    await bob.page.fill('.file-stage input', password)
    await bob.page.keyboard.press('Enter')
    await bob.see(`.file-stage ${result}`)
    await bob.audit()
  }
  await bob.click('close')
})

test('no file runs a script, whatever its name and type', options, async () => {
  const svg = '<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9" onload="alert(1)"/>'
  const disguised = ['fake.png', 'fake.mp4', 'fake.pdf']
  await shareFiles(...[...disguised, 'logo.svg'].map((name) => createFile(name, 'image/svg+xml', svg)), createFile('script.pdf', 'text/html', writePdf()))
  assert.equal(await (await bob.see('.msg-file', 'logo.svg')).locator('[data-action=view]').count(), 0)
  await openFile(bob, disguised[0])
  for (const name of disguised) {
    await bob.see(`.file-stage[aria-label="${name}"] [role=alert]`, '表示できません')
    await bob.click('next')
  }
  await bob.see('.pdf-text', '日本語')
  assert.ok(await countDarkPixels(bob) > 50)
  assert.deepEqual([...incidents, ...bob.errors], [])
})

test('the oldest browsers draw a PDF document', options, async (t) => {
  await shareFiles(createFile('old.pdf', 'application/pdf', writePdf()))
  await t.test('without the newer features, in the page and in the worker', async () => {
    const { page } = bob
    await page.addInitScript(floorScript)
    await page.context().route('**/assets/pdfworker-*', (route) => {
      const script = readFileSync(new URL(`../../dist${new URL(route.request().url()).pathname}`, import.meta.url), 'utf8')
      return route.fulfill({ contentType: 'text/javascript', body: floorScript + script })
    })
    await page.reload()
    await openFile(bob, 'old.pdf')
    await bob.see('.pdf-text', '日本語')
    assert.ok(await countDarkPixels(bob) > 50)
    for (const scope of [page, page.workers().find((worker) => worker.url().includes('/pdfworker'))]) assert.equal(await scope.evaluate('typeof AbortSignal.any'), 'undefined')
    assert.deepEqual(bob.errors, [])
  })
  await t.test('in Firefox ESR 128', { skip: needsTool('firefox128') }, async () => {
    const old = await firefox({ executable: toolPath('firefox128') })
    t.after(() => old.close())
    const device = await Device.open(old, server, bob.name, '/', { prepare: undefined })
    await device.account('signIn', device.email, accountPassword)
    await device.page.goto(bob.page.url())
    await until('the document is drawn', () => device.page.evaluate(() => {
      if (!document.querySelector('.file-viewer')) [...document.querySelectorAll('[data-action=view]')].at(-1)?.click()
      return document.querySelector('canvas + .pdf-text')?.textContent === '日本語'
    }))
  })
})
