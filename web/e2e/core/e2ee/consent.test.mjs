// No plaintext without consent: what leaves Chromium and Firefox before and after their users agree. The evidence is the node's count
// of RTP packets, the frames of the WebSocket, and what a receiver without keys decodes.
import assert from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { after, afterEach, before, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { agree, consentDialog, countPackets, decline, isAsked, withoutTransforms } from './consent.mjs'
import { chromium, firefox, link, pictures, sameSecurityCode, Server, until } from '../../lab/index.ts'

const server = new Server()
const timeout = 240_000
const small = { width: 160, height: 90, fps: 6 }
const browsers = {}
const people = []

before(async () => {
  mkdirSync(pictures, { recursive: true })
  await server.start()
  browsers.chromium = await chromium()
}, { timeout })

afterEach(() => Promise.all(people.splice(0).map((p) => p.close())))

after(async () => {
  await Promise.all(Object.values(browsers).map((browser) => browser.close()))
  await server.stop()
})

/** Runs in the page: keeps what the client sends, and lets a test rewrite, delay and forge what the node says. */
function tapSignaling() {
  const tap = window.tap = { sent: [], delayed: null, rewrite: (frame) => frame }
  window.WebSocket = class extends WebSocket {
    send(text) {
      tap.sent.push(text)
      super.send(text)
    }

    set onmessage(listener) {
      const deliver = (text) => listener({ data: JSON.stringify(tap.rewrite(JSON.parse(text))) })
      tap.release = () => { for (const text of tap.delayed.splice(0)) deliver(text); tap.delayed = null }
      super.onmessage = ({ data }) => (tap.delayed && JSON.parse(data).re === undefined ? tap.delayed.push(data) : deliver(data))
    }
  }
}

function failSelfTest() {
  const { postMessage } = Worker.prototype
  Worker.prototype.postMessage = function (message, ...rest) {
    if (message?.type === 'selfTest') this.dispatchEvent(new MessageEvent('message', { data: { type: 'selfTested', passed: false } }))
    else postMessage.call(this, message, ...rest)
  }
}

async function enter(name, url, { browser = 'chromium', script, ...options } = {}) {
  browsers[browser] ??= await firefox()
  const person = await browsers[browser].person(name, `${server.url}/api/v1/dial-in`, { tone: [523, 784, 1175, 1568][people.length], hue: 90 * people.length, ...small, ...options })
  people.push(person)
  const { page } = person
  for (const f of [tapSignaling, script].filter(Boolean)) await (page.addInitScript ? page.addInitScript(f) : page.evaluateOnNewDocument(f))
  await page.goto(url)
  return person
}

/** An unguarded room, which admits a client that cannot encrypt without a host's decision. */
async function createRoom(request = {}) {
  const creator = await browsers.chromium.person('', `${server.url}/api/v1/dial-in`, { tone: 0, hue: 0 })
  const meeting = await creator.do(async (body) => (await fetch('/api/v1/meetings', { method: 'POST', headers: { 'content-type': 'application/json' }, body })).json(), JSON.stringify({ guarded: false, ...request }))
  await creator.close()
  return { ...meeting, link: (name) => link(server, meeting.room, name), preview: (name, lang = 'en') => `${server.url}/m/${meeting.room}?name=${name}&lang=${lang}` }
}

const shown = (p, selector, text = '') => until(`${p.name} shows ${selector} ${text}`,
  () => p.do(([s, words]) => [...document.querySelectorAll(s)].some((e) => e.checkVisibility() && e.textContent.includes(words)), [selector, text]))
const asked = (p, text = '') => shown(p, consentDialog, text)
const connected = (p) => until(`${p.name} is connected`, async () => (await p.state()).media === 'connected')

const countSent = async (p) => countPackets(server, ...await p.do(() => [window.sotto.state.room, window.sotto.state.me]))

async function sendsNothing(p) {
  await connected(p)
  await sleep(1000) // for the pacer's queue
  const before = await countSent(p)
  await p.do(() => window.sotto.chat('a secret'))
  await shown(p, '.notice', 'was not sent')
  await sleep(1500)
  assert.deepEqual(await countSent(p), before)
  assert.deepEqual(await p.do(() => window.tap.sent.filter((text) => text.includes('a secret'))), [])
}

async function sends(p) {
  await connected(p)
  const before = await countSent(p)
  await until(`${p.name} sends`, async () => Object.entries(await countSent(p)).every(([kind, count]) => count > before[kind] + 5))
}

async function receivesNothingOf(receiver, sender) {
  const streams = Object.entries(await receiver.received()).filter(([name]) => name.startsWith(`${sender.name} `))
  assert.deepEqual(streams.filter(([name, { packets, frames }]) => (name.endsWith('microphone') ? packets : frames) > 0), [])
}

/** Turns the next roster event into `closing`, and changes fields of the `join.ok` that follows. */
async function endSession(p, changes = {}) {
  await p.do((fields) => {
    window.tap.rewrite = (frame) => {
      if (frame.type !== 'updated') return frame
      window.tap.rewrite = (next) => {
        if (next.type !== 'join.ok') return next
        window.tap.sentBeforeJoin ??= window.tap.sent.length
        return { ...next, ...fields }
      }
      return { type: 'closing', retryAfterMs: 0, seq: frame.seq }
    }
    void window.sotto.raiseHand(true)
  }, changes)
}

async function forceRejoin(p) {
  await endSession(p)
  await until(`${p.name} has rejoined`, () => p.do(() => window.sotto.stats.rejoins === 1))
}

async function joinAfterReading(p, verdict) {
  await shown(p, `.room-encryption[data-encryption=${verdict}]`)
  await sleep(1300)
  await p.page.click('[data-action=join]')
}

for (const browser of ['chromium', 'firefox']) {
  test(`${browser}: a fallback stops all sending until the user agrees, and each fallback asks again`, { timeout }, async () => {
    const room = await createRoom()
    const ann = await enter('Ann', room.link('Ann'), { browser })
    const ben = await enter('Ben', room.link('Ben'))
    await sameSecurityCode([ann, ben])
    await ann.do(() => {
      navigator.mediaDevices.getDisplayMedia = async () => window.lab.moving(320, 180, 'screen')
      return window.sotto.screen(true)
    })
    await ben.seesAndHears([ann])

    const olga = await enter('Olga', room.preview('Olga'), { script: withoutTransforms })
    await joinAfterReading(olga, 'unencrypted')
    await asked(ann, 'Olga is using an app')
    await agree(ben)
    await olga.seesAndHears([ben])
    await ben.seesAndHears([olga])
    assert.equal(await isAsked(olga), false)
    for (const key of ['Enter', ' ']) await ann.page.keyboard.press(key)
    await sendsNothing(ann)
    await decline(ann)
    await shown(ann, '.strip.encryption-withheld', 'Nobody can hear or see you')
    await shown(ben, '.tile-away', 'Has not agreed to send')
    await ann.seesAndHears([olga])
    await receivesNothingOf(olga, ann)

    await ann.page.click('[data-action=consent-review]')
    await agree(ann)
    await olga.seesAndHears([ann])
    await ben.seesAndHears([ann])
    await until('Olga sees the screen', async () => (await olga.received())['Ann screen']?.frames > 2)

    await olga.do(() => window.sotto.leave())
    await sameSecurityCode([ann, ben])
    await olga.page.goto(room.link('Olga'))
    await asked(ann)
    await asked(olga, 'Your browser does not support it')
    await sendsNothing(ann)
    await olga.page.click('[data-action=consent-leave]')
    await sameSecurityCode([ann, ben])
    assert.equal(await isAsked(ann), false)
    await ben.seesAndHears([ann])
  })

  test(`${browser}: an unencrypted room asks once`, { timeout }, async () => {
    const room = await createRoom({ encryption: 'off' })
    const reader = await enter('Ann', room.preview('Ann'), { browser })
    await joinAfterReading(reader, 'unencrypted')
    await sends(reader)
    const direct = await enter('Ben', room.link('Ben'), { browser })
    await agree(direct)
    await sends(direct)
    await sleep(7000) // longer than a forced change of epoch
    for (const p of [reader, direct]) assert.equal(await isAsked(p), false, p.name)
  })

  test(`${browser}: a rejoin that comes back without an encryption state sends nothing`, { timeout }, async () => {
    const room = await createRoom()
    const ann = await enter('Ann', room.link('Ann'), { browser })
    await sameSecurityCode([ann])
    await endSession(ann, { encryption: null })
    await until('the node has answered the join', () => ann.do(() => window.tap.sentBeforeJoin))
    await sleep(2000) // for an answer to the node's offer
    const sent = await ann.do(() => window.tap.sent.slice(window.tap.sentBeforeJoin).map((text) => JSON.parse(text).type))
    assert.ok(!sent.includes('answer'), sent.join())
    assert.notEqual((await ann.state()).media, 'connected')
  })
}

test('a client whose self-test fails, and one that skips the page before the meeting, are asked', { timeout }, async () => {
  const room = await createRoom()
  const ann = await enter('Ann', room.link('Ann'), { script: failSelfTest })
  await asked(ann, 'Your browser does not support it')
  const ben = await enter('Ben', room.link('Ben'))
  await asked(ben, 'Ann is using an app')
  for (const p of [ann, ben]) {
    await sendsNothing(p)
    assert.deepEqual(await countSent(p), { audio: 0, video: 0 })
  }
  await receivesNothingOf(ann, ben)
  await agree(ann, ben)
  await ann.seesAndHears([ben])
  await ben.seesAndHears([ann])

  // The agreement outlasts a lost session in the same fallback.
  await forceRejoin(ben)
  await sends(ben)
})

// Row ME4.
test('only a state that the user has seen counts as consent, and never in a room that was encrypted', { timeout }, async () => {
  const room = await createRoom()
  const host = await enter('Ann', `${room.preview('Ann')}#host=${room.hostToken}`)
  await joinAfterReading(host, 'encrypted')
  await sameSecurityCode([host])
  const late = await enter('Ben', room.preview('Ben'))
  await shown(late, '.room-encryption[data-encryption=encrypted]')
  await late.page.route('**/encryption', () => {}) // the page keeps saying "encrypted"

  // The host is told the price once.
  await host.page.click('[data-action=encryption]')
  await host.page.selectOption('#encryption-policy', 'off')
  await host.page.click('[data-action=apply-policy]')
  await asked(host, 'Turn off end-to-end encryption?')
  await decline(host)
  assert.equal((await host.encryption()).mode, 'encrypted')
  await host.page.click('[data-action=apply-policy]')
  await agree(host)
  await until('the fallback', async () => (await host.encryption()).mode === 'fallback')
  await sends(host)
  assert.equal(await isAsked(host), false)

  await late.page.click('[data-action=join]')
  await asked(late)
  await late.do(() => window.sotto.leave())

  // Join is pressed in the moment in which the state appears.
  const hasty = await enter('Cleo', room.preview('Cleo'), {
    script: () => new MutationObserver((_, observer) => {
      if (!document.querySelector('.room-encryption[data-encryption=unencrypted]')) return
      observer.disconnect()
      document.querySelector('[data-action=join]').click()
    }).observe(document, { subtree: true, attributes: true }),
  })
  await asked(hasty)
  await hasty.page.click('[data-action=consent-leave]')

  const reader = await enter('Dora', room.preview('Dora'))
  await shown(reader, '[data-action=join]', 'Join without encryption')
  await joinAfterReading(reader, 'unencrypted')
  await sends(reader)
  assert.equal(await isAsked(reader), false)

  // Another tab of the host's browser.
  await host.do(() => window.sotto.leave())
  const tab = { name: 'Ann', page: await host.page.context().newPage(), do: (f, a) => tab.page.evaluate(f, a) }
  await tab.page.goto(room.preview('Ann'))
  await joinAfterReading(tab, 'changed')
  await asked(tab, 'This room was end-to-end encrypted')
  const entries = await tab.do(() => JSON.stringify(Object.entries(localStorage).filter(([key]) => key.startsWith('sotto.room.'))))
  assert.ok(entries !== '[]' && !entries.includes(room.room), entries)
})

test('another tab knows that a room requires encryption, also by a link that does not say so', { timeout }, async () => {
  const room = await createRoom({ encryption: 'required' })
  const ann = await enter('Ann', room.link('Ann'))
  await sameSecurityCode([ann])
  await ann.do(() => window.sotto.leave())
  const tab = await ann.page.context().newPage()
  await tab.addInitScript(tapSignaling)
  await tab.goto(room.preview('Ann'))
  await tab.evaluate(() => { window.tap.rewrite = (frame) => (frame.type === 'join.ok' ? { ...frame, encryption: { ...frame.encryption, policy: 'off' } } : frame) })
  await tab.click('[data-action=join]')
  await tab.waitForSelector('main:has-text("requires stronger encryption")')
})

test('a click that began before the question could be read does not agree', { timeout }, async () => {
  const room = await createRoom({ encryption: 'off' })
  const ann = await enter('Ann', room.link('Ann'))
  await asked(ann)
  const { x, y, width, height } = await ann.page.locator('[data-action=consent-agree]').boundingBox()
  await decline(ann)
  await ann.page.mouse.move(x + width / 2, y + height / 2)
  await ann.page.mouse.down()
  const enabledAtOnce = await ann.do(() => new Promise((resolve) => {
    new MutationObserver(() => {
      const button = document.querySelector('[data-action=consent-agree]')
      if (button) resolve(!button.disabled)
    }).observe(document.body, { childList: true, subtree: true })
    document.querySelector('[data-action=consent-review]').click()
  }))
  assert.equal(enabledAtOnce, false)
  await ann.page.waitForSelector('[data-action=consent-agree]:enabled')
  await ann.page.mouse.up()
  await ann.page.keyboard.press('Escape')
  await sendsNothing(ann)
})

test('a late sender’s ciphertext reaches no receiver without keys', { timeout }, async () => {
  const room = await createRoom()
  const ann = await enter('Ann', room.link('Ann'))
  await sameSecurityCode([ann])
  await sends(ann)
  await ann.do(() => { window.tap.delayed = [] })
  const olga = await enter('Olga', room.link('Olga'), { script: withoutTransforms })
  const ben = await enter('Ben', room.link('Ben')) // can encrypt, but lacks Ann's keys
  await agree(olga, ben)
  await olga.seesAndHears([ben])
  await sends(ann)
  assert.equal((await ann.encryption()).mode, 'encrypted')
  for (const p of [olga, ben]) await receivesNothingOf(p, ann)

  await ann.do(() => window.tap.release())
  await agree(ann)
  for (const p of [olga, ben]) await p.seesAndHears([ann])
})

// Row ME4.
test('no plaintext stays on the screen when the lock closes', { timeout }, async () => {
  const room = await createRoom()
  const ann = await enter('Ann', `${room.link('Ann')}#host=${room.hostToken}`)
  const ben = await enter('Ben', room.link('Ben'))
  await sameSecurityCode([ann, ben])
  await ann.do(() => window.sotto.setEncryption('off'))
  await agree(ann, ben)
  await ann.seesAndHears([ben])
  await shown(ann, '.tile.live:not(.self)')
  await ben.do(() => { window.tap.delayed = [] }) // Ben goes on in plaintext
  await ann.do(() => window.sotto.setEncryption('preferred'))
  await shown(ann, '.lock[data-protection=encrypted]')
  await sleep(1500)
  assert.equal(await ann.page.locator('.tile.live:not(.self)').count(), 0)
  await ben.do(() => window.tap.release())
  await shown(ann, '.tile.live:not(.self)')
})

test('the question, the strip and the page before the meeting fit in both languages and on a phone', { timeout }, async () => {
  const room = await createRoom({ encryption: 'off' })
  await enter('Ben', room.link('Ben'))
  const ann = await enter('Ann', room.preview('Ann'))
  for (const [lang, size, viewport] of [['en', 'desktop', { width: 1280, height: 800 }], ['ja', 'desktop', { width: 1280, height: 800 }], ['en', 'phone', { width: 360, height: 740 }], ['ja', 'phone', { width: 360, height: 740 }]]) {
    const capture = async (name, selector) => {
      await shown(ann, selector)
      const fits = await ann.do((s) => [...document.querySelectorAll(`${s}, ${s} *`)].every((e) => e.getBoundingClientRect().right <= innerWidth && e.getBoundingClientRect().left >= 0), selector)
      await ann.page.screenshot({ path: join(pictures, `consent-${name}-${size}-${lang}.png`) })
      assert.ok(fits, `${name} ${size} ${lang}`)
    }
    await ann.page.setViewportSize(viewport)
    await ann.page.goto(room.preview('Ann', lang))
    await capture('preview', '.room-encryption[data-encryption=unencrypted]')
    await ann.do(() => window.sotto.join())
    await ann.page.waitForSelector('[data-action=consent-agree]:enabled')
    await capture('dialog', consentDialog)
    await decline(ann)
    await capture('strip', '.strip.encryption-withheld')
  }
})
