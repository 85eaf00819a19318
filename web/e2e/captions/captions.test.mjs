// Live captions that the speakers' own browsers make (row C11).
import assert from 'node:assert/strict'
import { createServer } from 'node:http'
import { after, before, test } from 'node:test'
import { captionOwnSpeech, installSpeechModel, isRecognizing, seeCaption, speak } from './captions.mjs'
import { agree, consentDialog } from '../core/e2ee/consent.mjs'
import { chromium, firefox, link, Server, until } from '../lab/index.ts'
import { checkScreen, joinMeeting, openPreview, phone, press } from '../core/meetings/meetingui.mjs'
import { launchBrowser, runCtl } from '../identity/policylab.mjs'
import { contentsOf, search } from '../lab/secrets.mjs'
import { selected, unless } from '../suites.mjs'

const site = 'http://localhost:8099'
const server = new Server(`[server]\nembedders = ["${site}"]\n`)
const timeout = 180_000
const options = { timeout, skip: unless('services') }
let browser, ann, ben, room

const readState = ({ page }) => page.evaluate(() => window.sotto.state)
const readCaptions = async (person) => (await readState(person)).captions.map(({ text }) => text)
const stopsRecognizing = (person) => until('the recognizer stops', async () => !await isRecognizing(person))

before(async () => {
  // Only the full Chromium can check for a speech model.
  [browser] = await Promise.all([selected('services') ? chromium({ devices: 1 }) : launchBrowser(), server.start()])
  ann = await joinMeeting(await openPreview(browser, server, 'Ann', { off: ['camera'] }))
  ben = await joinMeeting(await openPreview(browser, server, 'Ben', { host: ann, lang: 'ja', viewport: phone }))
  ;({ room } = await readState(ann))
}, { timeout })

after(async () => {
  await browser?.close()
  await server.stop()
})

test('a speaker’s device makes encrypted captions, on demand and never while muted (C11)', { timeout }, async () => {
  await installSpeechModel(ann)
  await captionOwnSpeech(ann)
  await until('Ann offers captions', async () => (await readState(ben)).people[0].captions)
  assert.equal(await isRecognizing(ann), false)
  await press(ben, 'more', 'captions')
  await speak(ann, 'Quokkas <b>meat', false)
  await seeCaption(ben, 'Ann', 'Quokkas <b>meat')
  await speak(ann, 'Quokkas <b>meet</b> in Kyoto')
  await speak(ann, 'next spring', false)
  await press(ann, 'microphone')
  await stopsRecognizing(ann)
  await until('the last words become final', async () => (await readState(ben)).captions[1]?.final)
  assert.deepEqual(await readCaptions(ben), ['Quokkas <b>meet</b> in Kyoto', 'next spring'])
  assert.deepEqual(search(contentsOf(server, [server.child.pid]), { caption: [Buffer.from('Quokkas ')], control: [Buffer.from(room)] }), ['control'])
  await press(ann, 'microphone')
})

test('the time from a recognizer’s result to the caption', { timeout, skip: unless('timing') }, async (t) => {
  await ben.page.evaluate(() => new MutationObserver(() => { window.shownAt = Date.now() }).observe(document.querySelector('.air'), { subtree: true, childList: true }))
  const delays = []
  for (let i = 10; i < 25; i++) {
    const spokenAt = Date.now()
    await speak(ann, `Sentence ${i}`)
    await seeCaption(ben, 'Ann', `Sentence ${i}`)
    delays.push(await ben.page.evaluate(() => window.shownAt) - spokenAt)
  }
  delays.sort((a, b) => a - b)
  t.diagnostic(`caption delay: median ${delays[7]} ms, maximum ${delays[14]} ms`)
  assert.ok(delays.every((delay) => delay >= 0), String(delays))
})

test('the settings are accessible, and a browser without a speech model cannot caption', options, async (t) => {
  await press(ben, 'more', 'caption-settings')
  await ben.page.click('[name=own]')
  t.diagnostic(`Chromium: ${await ben.page.getAttribute('[data-speech]', 'data-speech')}`)
  assert.notEqual(await ben.page.getAttribute('[data-speech]', 'data-speech'), 'active')
  for (const name of ['large', 'announce']) await ben.page.check(`[name=${name}]`)
  await checkScreen(ben, 'captions-settings')
  await ben.page.keyboard.press('Escape')
  await speak(ann, '来年の春は京都で開催する予定です。')
  await ben.page.locator('.air [role=log]', { hasText: '京都' }).waitFor({ state: 'attached' })
  await checkScreen(ben, 'captions-phone')

  const gecko = await firefox()
  t.after(() => gecko.close())
  const fay = await gecko.person('Fay', `${link(server, room, 'Fay')}&camera=off&microphone=off`, { tone: 784, hue: 30 })
  await until('Fay has the keys', async () => (await readState(fay)).encryption.mode === 'encrypted')
  await fay.do(() => window.sotto.captions('*'))
  await speak(ann, 'Welcome, Fay')
  await fay.meets('.captions', 'Welcome, Fay')
  await fay.do(() => window.sotto.dialog('captions'))
  await fay.meets('[data-speech=unsupported]', 'cannot recognize')
  await fay.do(() => window.sotto.leave())
})

test('captions continue after the recognizer ends, after reloads and on another process', options, async () => {
  await ann.page.evaluate(() => window.recognition.dispatchEvent(new Event('end')))
  await speak(ann, 'Restarted')
  await seeCaption(ben, 'Ann', 'Restarted')
  for (const person of [ben, ann]) {
    await person.page.goto(`${server.url}/m/${room}?camera=off&name=${person.name}&lang=${person === ben ? 'ja' : 'en'}`)
    await joinMeeting(person)
  }
  await runCtl(server, 'node', 'upgrade')
  await speak(ann, 'Still here')
  await seeCaption(ben, 'Ann', 'Still here')
})

test('an unfinished sentence does not follow its speaker out of a breakout room', options, async () => {
  await press(ann, 'more', 'captions')
  await ann.page.waitForSelector('[data-hint="captions.none"]')
  await ann.do(() => window.sotto.openBreakouts([{ name: 'Aside', participants: [window.sotto.state.me] }], 0))
  await until('Ann has moved', async () => (await readState(ann)).breakout)
  await speak(ann, 'Confidential', false)
  await seeCaption(ann, 'Ann', 'Confidential')
  await ann.do(() => window.sotto.closeBreakouts(0))
  await until('Ann is back', async () => !(await readState(ann)).breakout)
  await speak(ann, 'Back again')
  await seeCaption(ben, 'Ann', 'Back again')
  assert.ok(!(await readCaptions(ben)).includes('Confidential'))
  await checkScreen(ann, 'captions-laptop')
})

test('an SDK client captions itself, and another speaker only as a named captioner', options, async (t) => {
  const pages = createServer((_, response) => response.setHeader('content-type', 'text/html').end('<body>')).listen(8099, '127.0.0.1')
  t.after(() => pages.close().closeAllConnections())
  const sam = await browser.person('Sam', site, {})
  await installSpeechModel(sam)
  const reply = await ann.do(async (path) => (await fetch(path, { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{}' })).json(), `/api/v1/meetings/${room}/token`)
  const id = await sam.page.evaluate(async ([url, token]) => {
    const meeting = window.meeting = await (await import(`${url}/sdk/v1/sotto.js`)).join({ server: url, token, name: 'Sam', microphone: true })
    meeting.on('caption', ({ text }) => { window.caption = text })
    await Promise.all([meeting.captions.subscribe(), meeting.captions.start('en-US')])
    return meeting.me
  }, [server.url, reply.token])
  await speak(sam, 'From the SDK')
  await seeCaption(ben, 'Sam', 'From the SDK')
  await until('Sam gets it too', () => sam.do(() => window.caption === 'From the SDK'))
  const request = { speaker: (await readState(ben)).me, language: 'en-US', passage: '1', text: 'I agree', final: true }
  const captionBen = () => sam.page.evaluate((fields) => window.meeting.ask('caption', fields).then(() => 'sent', ({ code }) => code), request)
  assert.equal(await captionBen(), 'forbidden')
  await ann.do((participant) => window.sotto.moderate('make-captioner', participant), id)
  assert.equal(await captionBen(), 'sent')
  await seeCaption(ben, 'Ben（字幕作成：Sam）', 'I agree')
  await sam.do(() => window.meeting.leave())
})

test('without encryption, recognition waits for the speaker’s consent', options, async () => {
  await ann.do(() => window.sotto.setEncryption('off'))
  await ann.page.waitForSelector(consentDialog)
  await stopsRecognizing(ann)
  await agree(ann, ben)
  await speak(ann, 'In the clear')
  await seeCaption(ben, 'Ann', 'In the clear')
})

test('a turn to speak ends with its last words, and the next turn has captions', { timeout }, async (t) => {
  const teacher = await joinMeeting(await openPreview(browser, server, 'Teacher'))
  const pupil = await joinMeeting(await openPreview(browser, server, 'Pupil', { host: teacher }))
  t.after(() => Promise.all([teacher.close(), pupil.close()]))
  await installSpeechModel(pupil)
  await teacher.do(() => window.sotto.ask('rules', { rules: { microphone: false } }))
  await press(teacher, 'more', 'captions')
  await captionOwnSpeech(pupil)
  const { me } = await readState(pupil)
  for (const words of ['seven times eight', 'is fifty-six']) {
    await teacher.do((participant) => window.sotto.moderate('ask-unmute', participant), me)
    await press(pupil, 'accept-unmute')
    await speak(pupil, words, false)
    await press(pupil, 'microphone')
    await until('the last words become final', async () => (await readState(teacher)).captions.some(({ text, final }) => final && text === words))
  }
})
