// Trunk presets and the SIP trace in the console. A UDP socket plays a carrier that refuses the gateway.
import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { after, before, test } from 'node:test'
import { ConsoleLab } from './console.mjs'
import { until } from '../lab/index.ts'

const options = { timeout: 240_000 }
const carrier = createSocket('udp4')
const requests = []
let lab
let ui

carrier.on('message', (data, { address, port }) => {
  const text = data.toString()
  if (!/^(REGISTER|OPTIONS)/.test(text)) return
  requests.push(text)
  const start = text.includes('Authorization') ? ['SIP/2.0 403 Wrong Password', 'Retry-After: 600'] : ['SIP/2.0 401 Unauthorized', 'WWW-Authenticate: Digest realm="ntt", nonce="1"']
  carrier.send([...start, ...text.match(/^(Via|From|To|Call-ID|CSeq): .*/gm), '', ''].join('\r\n'), port, address)
})

before(async () => {
  await once(carrier.bind(5070, '198.18.0.1'), 'listening')
  lab = await ConsoleLab.start({ config: '[sip]\nenabled = true\n', claim: false })
  await until('the gateway is ready', async () => /sip: ready/.test(await lab.server.text('/readyz')))
  ui = await lab.signInWithToken()
}, options)

after(() => {
  carrier.close()
  return lab?.stop()
})

test('a preset fills in a trunk, and is marked as untested', options, async () => {
  await ui.open('sip')
  await ui.press('add')
  await ui.fill({ preset: 'teams' })
  await ui.see('dialog .callout', 'certified SBCs')
  await ui.fill({ preset: 'hikari-denwa' })
  await ui.see('dialog .callout', /Untested against the real service.*home gateway/)
  await ui.review('trunk-preset')
  await ui.press('advanced')
  await ui.fill({ address: '198.18.0.1:5070', networks: '198.18.0.1/32', username: '7', authUsername: '0007', password: 'wrong', domain: 'ntt.test', headers: 'X-Token: a, b\n' })
  await ui.review('trunk-advanced')
  await ui.confirm({ video: true })
  const { codecs, transport, userPhone, dtmf, video } = await lab.admin('GET', '/admin/v1/sip/trunks/hikari-denwa')
  assert.deepEqual({ codecs, transport, userPhone, dtmf, video }, { codecs: ['PCMU'], transport: 'udp', userPhone: undefined, dtmf: 'inband', video: true })
  await until('REGISTER has the settings', () => requests.some((text) => /^REGISTER sip:ntt.test.*X-Token: a, b.*username="0007"/s.test(text)))
})

test('the trace shows a failed registration and a refused call', options, async () => {
  carrier.send([
    'INVITE sip:7@198.18.0.1 SIP/2.0', 'Via: SIP/2.0/UDP 198.18.0.1:5070;branch=z9hG4bK1', 'From: <sip:0312345678@ntt.test>;tag=1', 'To: <sip:0398765432@ntt.test>',
    'Call-ID: g729', 'CSeq: 1 INVITE', 'Content-Type: application/sdp', '', 'v=0', 'c=IN IP4 198.18.0.1', 'm=audio 4000 RTP/AVP 18', '',
  ].join('\r\n'), 5060, '198.18.0.1')
  await ui.open('sip-trace')
  await ui.row('no common codec')
  await ui.review('sip-trace')
  await ui.press(ui.action('messages', await ui.row('Wrong Password')))
  await ui.press(ui.page.locator('dialog summary').nth(2))
  await ui.see('dialog details[open] pre', /X-Token: \[masked\].*response=\[masked\]/s)
  await ui.review('sip-messages')
  assert.match((await ui.download('save-trace')).content.toString(), /403 Wrong Password/)
  await ui.press('close')
  await ui.fill({ search: 'nobody' })
  await ui.see('.empty', 'No messages')

  await ui.open('cdrs')
  await ui.press(ui.action('messages', await ui.row('+81312345678')))
  await ui.see('dialog ol', '488 Not Acceptable Here')
  await ui.page.setViewportSize({ width: 390, height: 800 })
  await ui.press(ui.page.locator('dialog summary').first())
  await ui.review('sip-messages-phone')
})
