// End-to-end encryption as users meet it: on by default, the fallback and the return, and the policy required.
import assert from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { agree } from './consent.mjs'
import { admitUnencrypted } from './guard.mjs'
import { chromium, link, pictures, sameSecurityCode, Server, until } from '../../lab/index.ts'
import { selected, unless } from '../../suites.mjs'

const server = new Server()
const small = { width: 320, height: 180 }
const timeout = 180_000
let cr
let room
let ann // the host
let ben

before(async () => {
  mkdirSync(pictures, { recursive: true })
  await server.start()
  cr = await chromium()
}, { timeout })

after(async () => {
  await cr?.close()
  await server.stop()
})

const shot = (p, name) => selected('e2ee') && p.page.screenshot({ path: join(pictures, name) })
const lock = (p, protection) => p.page.waitForSelector(`.lock[data-protection=${protection}]`, { state: 'attached', timeout: 60_000 })
const chat = (p, lines) => until(`${p.name} reads ${lines}`, async () => !assert.deepEqual((await p.state()).chat, lines))
const oldBrowser = (name) => cr.person(name, link(server, room, name), {
  tone: 1175, hue: 120, ...small, prepare: (page) => page.addInitScript(() => { delete window.RTCRtpScriptTransform; delete RTCRtpSender.prototype.createEncodedStreams }),
})

test('a new meeting is end-to-end encrypted, and a late joiner reads the chat (ME4, ME5)', { timeout }, async () => {
  const sent = []
  ann = await cr.person('Ann', `${server.url}/?lang=en`, {
    tone: 523, hue: 200, ...small, prepare: (page) => page.on('websocket', (ws) => ws.on('framesent', ({ payload }) => sent.push(String(payload)))),
  })
  await ann.page.fill('#name', 'Ann')
  await ann.page.click('[data-action=new]')
  await ann.page.click('[data-action=join]')
  await lock(ann, 'encrypted')
  room = new URL(ann.page.url()).pathname.split('/').pop()
  const alone = await sameSecurityCode([ann])
  await ann.do(() => window.sotto.chat('the first draft'))
  await ann.do(() => window.sotto.editLine(window.sotto.state.chat[0].id))
  await ann.do(() => window.sotto.chat('the final draft'))

  ben = await cr.person('Ben', link(server, room, 'Ben'), { tone: 784, hue: 30, ...small })
  const code = await sameSecurityCode([ann, ben])
  assert.notEqual(code, alone)
  await ben.seesAndHears([ann])
  await chat(ben, ['Ann: the final draft'])
  assert.ok(sent.some((frame) => frame.includes('"sealed"')))
  assert.deepEqual(sent.filter((frame) => frame.includes(' draft')), [])

  await ann.page.click('[data-action=encryption]')
  assert.equal((await ann.page.textContent('.security-code')).trim(), code)
  assert.match(await ann.page.textContent('.key-log'), /Ben received the keys/)
  await ann.page.keyboard.press('Escape')
})

test('a browser without support causes an announced fallback, which ends when it leaves', { timeout }, async () => {
  const old = await oldBrowser('Olga')
  await old.meets('.unencrypted-wait', 'a host must agree')
  await lock(ann, 'encrypted')
  await admitUnencrypted(ann)
  for (const p of [ann, ben]) await p.meets('.strip.encryption', 'Olga is using an app')
  await old.meets('.strip.encryption', 'Your browser does not support it')
  await lock(ann, 'fallback')
  await agree(ben, old)
  await old.seesAndHears([ann])
  await ann.seesAndHears([old])
  await shot(ann, 'fallback.png')
  await ann.do(() => window.sotto.chat('in the clear'))
  await chat(old, ['Ann: in the clear'])

  const returned = ben.meets('.notice', 'End-to-end encryption is on again')
  await old.do(() => window.sotto.leave())
  await old.close()
  await returned
  await sameSecurityCode([ann, ben])
  await ben.seesAndHears([ann])
  await ben.do(() => window.sotto.panel('chat'))
  assert.deepEqual(await ben.page.locator('.bubble').allTextContents(), ['the final draftedited', 'in the clearNot end-to-end encrypted'])
})

test('a host requires encryption: the link says so, and plaintext is refused', { timeout }, async () => {
  const before = await sameSecurityCode([ann, ben])
  await ann.page.click('[data-action=encryption]')
  await ann.page.selectOption('#encryption-policy', 'required')
  await ann.page.click('[data-action=apply-policy]')
  await until('the group is restarted', async () => (await ben.encryption()).log.some((change) => change.kind === 'restarted'))
  assert.notEqual(await sameSecurityCode([ann, ben]), before)
  assert.equal(await ben.do(() => location.hash), '#e2ee=required')
  assert.ok(await ann.page.isDisabled('#encryption-policy option[value=preferred]'))
  await ann.page.keyboard.press('Escape')
  await ann.seesAndHears([ben])

  const old = await oldBrowser('Olga')
  await old.meets('main', 'which this browser does not support')
  await old.close()
  assert.deepEqual(await ann.names(), ['Ann', 'Ben'])
})

test('a removal changes the keys, and nothing so far raised an alarm', { timeout }, async () => {
  assert.deepEqual((await ben.encryption()).alarms, [])
  const { epoch } = await ann.encryption()
  await ann.do(() => window.sotto.remove(window.sotto.roster.find((p) => p.name === 'Ben').id))
  await sameSecurityCode([ann])
  const status = await ann.encryption()
  assert.equal(status.epoch, epoch + 1)
  assert.deepEqual({ ...status.log.at(-1), at: 0 }, { at: 0, kind: 'removed', name: 'Ben' })
  assert.deepEqual(status.alarms, [])
})

test('a shared screen carries its audio (C11)', { skip: unless('e2ee'), timeout }, async () => {
  const tone = 1568
  const presenter = await cr.person('Cleo', `${server.url}/?lang=en`, { tone: 523, hue: 200, ...small })
  await presenter.page.fill('#name', 'Cleo')
  await presenter.page.click('[data-action=new]')
  await presenter.page.click('[data-action=join]')
  await lock(presenter, 'encrypted')
  const viewer = await cr.person('Dora', link(server, new URL(presenter.page.url()).pathname.split('/').pop(), 'Dora'), { tone: 784, hue: 30, ...small })
  await sameSecurityCode([presenter, viewer])

  await presenter.do((frequency) => {
    navigator.mediaDevices.getDisplayMedia = async ({ audio }) => {
      const stream = window.lab.moving(640, 360, 'screen')
      const context = new AudioContext()
      const [oscillator, output] = [new OscillatorNode(context, { frequency }), context.createMediaStreamDestination()]
      oscillator.connect(new GainNode(context, { gain: 0.4 })).connect(output)
      oscillator.start()
      if (audio) stream.addTrack(output.stream.getAudioTracks()[0])
      return stream
    }
    return window.sotto.screen(true)
  }, tone)
  await until('Dora sees the screen', async () => (await viewer.received())['Cleo screen']?.frames > 5)
  await until('Dora hears the screen', async () => {
    const heard = await viewer.do(() => {
      const receiver = Object.values(window.sotto.slots).find((slot) => slot.source === 'screen-audio')?.receiver
      return receiver ? window.lab.loudest(new MediaStream([receiver.track ?? receiver])) : 0
    })
    return Math.abs(heard - tone) <= 12
  })
})
