// Guests with an unreliable connection, or a browser that stores nothing.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { chromium, firefox, Server, until } from '../../lab/index.ts'
import { joinMeeting, openPreview, phone, press } from './meetingui.mjs'
import { startLink } from '../../messaging/offline.mjs'

const server = new Server()
const options = { timeout: 240_000 }
let browser, link, host, ben

before(async () => {
  [browser, link] = await Promise.all([chromium(), startLink(server), server.start()])
  host = await joinMeeting(await openPreview(browser, server, 'Ann'))
  ben = await openPreview(browser, link, 'Ben', { host, viewport: phone })
}, options)

after(async () => {
  await browser?.close()
  await server.stop()
})

const awaitText = (text) => ben.page.getByText(text).waitFor({ timeout: 60_000 })

async function sendChat(text) {
  await ben.page.fill('.composer textarea', text)
  await ben.page.keyboard.press('Enter')
}

test('Firefox joins with all cookies blocked', options, async (t) => {
  const strict = await firefox({ prefs: { 'network.cookie.cookieBehavior': 2 } })
  t.after(() => strict.close())
  const cy = await openPreview(strict, server, 'Cy', { host })
  await cy.page.click('[data-action=join]')
  await until('Cy has the keys', () => cy.do(() => window.sotto.state.media === 'connected' && window.sotto.state.encryption.mode === 'encrypted'))
  await cy.page.click('[data-action=leave]')
})

// A busy Chromium reports ICE as connected while the connection is still new.
for (const pending of ['connecting', 'new']) {
  test(`media counts as connected only after the DTLS handshake, while the connection is ${pending}`, options, async () => {
    const dee = await openPreview(browser, server, 'Dee', { host })
    await dee.do((state) => {
      window.RTCPeerConnection = class extends RTCPeerConnection {
        constructor(configuration) {
          super(configuration)
          this.addEventListener('connectionstatechange', () => {
            if (this.connectionState === 'connected') window.mediaDuringHandshake ??= window.sotto.state.media
          })
        }

        get connectionState() {
          return ['new', 'connecting'].includes(super.connectionState) ? state : super.connectionState
        }
      }
    }, pending)
    await joinMeeting(dee)
    assert.equal(await dee.do(() => window.mediaDuringHandshake), 'connecting')
    await press(dee, 'leave')
  })
}

test('a join that times out is repeated', options, async () => {
  await host.do(() => window.sotto.setDoor({ lobby: true }))
  await ben.page.route('**/token', () => {}, { times: 1 })
  await press(ben, 'join')
  await awaitText('Asking to join')
})

test('the waiting room reports a lost connection', options, async () => {
  link.setMode('down')
  await awaitText('Connection lost')
  link.setMode('up')
  await awaitText('Asking to join')
  await host.page.getByRole('button', { name: /^Admit/ }).first().click()
  await until('Ben has the keys', () => ben.do(() => window.sotto.state.encryption.mode === 'encrypted'))
})

test('the chat of a phone shows an outage, and sends a waiting message once', options, async () => {
  await press(ben, 'chat')
  link.setMode('down')
  await sendChat('first')
  await ben.page.keyboard.press('Enter')
  await awaitText('Connection lost')
  link.setMode('up')
  await sendChat('second')
  const readChat = () => host.do(() => window.sotto.state.chat.map(({ text }) => text))
  await until('the messages arrive', async () => (await readChat()).includes('second'))
  assert.deepEqual(await readChat(), ['first', 'second'])
})

test('a new session keeps the raised hand and the unsent message', options, async () => {
  await press(ben, 'more', 'hand')
  await until('the hand is raised', () => ben.do(() => window.sotto.state.people.some(({ hand }) => hand)))
  const earlier = await ben.do(() => window.sotto.state.me)
  link.setMode('down')
  await sendChat('third')
  await awaitText('may not have been sent')
  link.setMode('up')
  await until('the hand is raised again', () => host.do((old) => window.sotto.state.people.some(({ id, hand }) => hand && id !== old), earlier))
  assert.equal(await ben.page.inputValue('.composer textarea'), 'third')
})
