// A softphone in an end-to-end encrypted meeting: the host's consent, what all participants see, and what the node's memory holds.
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { officerFlags, runKms } from '../core/e2ee/approval.mjs'
import { agree } from '../core/e2ee/consent.mjs'
import { chromium, link, pictures, sameSecurityCode, Server, until } from '../lab/index.ts'
import { dialIn, phoneTone, pressKey, startPhone } from './phone.mjs'
import { contentsOf, descendants, keepAudio, memoryOf, search, secretsOf, tapWith } from '../lab/secrets.mjs'
import { needsTool } from '../lab/require.mjs'

const server = new Server('[log]\nlevel = "debug"\n[sip]\nenabled = true\n')
const options = { timeout: 280_000, skip: needsTool('baresip') }
const small = { width: 160, height: 90, fps: 1 }
let cr

before(async () => {
  mkdirSync(pictures, { recursive: true })
  await server.start()
  cr = await chromium()
  await until('the gateway is ready', async () => /sip: ready/.test(await server.text('/readyz').catch(() => '')))
}, { timeout: 120_000 })

after(async () => {
  await cr?.close()
  await server.stop()
})

async function host(t, { guarded = true } = {}) {
  const ann = await cr.person('Ann', `${server.url}/?lang=en&name=Ann`, { tone: 523, hue: 200, ...small, prepare: tapWith(keepAudio) })
  t.after(() => ann.close())
  if (!guarded) await ann.page.route('**/api/v1/meetings', (route) => route.continue({ postData: '{"guarded":false}' }))
  await ann.do(async () => {
    await window.sotto.newMeeting()
    await window.sotto.join()
  })
  await lock(ann, 'encrypted')
  return { ann, code: await until('the meeting has a code', () => ann.do(() => window.sotto.state.code)) }
}

const isGateway = (pid) => readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes('\0sip\0')
const lock = (p, protection) => p.page.waitForSelector(`.lock[data-protection=${protection}]`, { state: 'attached', timeout: 60_000 })
const hearsPhone = (p) => until(`${p.name} hears the phone`, async () => Object.values(await p.tones()).some((hz) => Math.abs(hz - phoneTone) <= 12))

/** Returns the kinds of secrets in the node and in the gateway. Both are stopped for it, so that they still hold the last packets. */
async function findSecrets(p) {
  const chat = randomUUID()
  await p.do((text) => window.sotto.chat(text), chat)
  await p.do(() => {
    window.audio = []
    new BroadcastChannel('frames').onmessage = ({ data }) => window.audio.push([...data])
  })
  await until('audio is kept', () => p.do(() => window.audio.length > 100))
  const all = descendants(server.child.pid)
  for (const pid of all) process.kill(Number(pid), 'SIGSTOP')
  try {
    const frames = (await p.do(() => window.audio)).map((bytes) => Buffer.from(bytes)).filter((bytes) => new Set(bytes).size > 12)
    const secrets = { ...await secretsOf(p, chat, 0), frames }
    assert.ok(frames.length > 50 && secrets.groupSecrets.length > 10)
    return { node: search(contentsOf(server, all.filter((pid) => !isGateway(pid))), secrets), gateway: search(memoryOf(all.filter(isGateway)), secrets) }
  } finally {
    for (const pid of all) process.kill(Number(pid), 'SIGCONT')
  }
}

test('sotto doctor prints the command with which two officers approve the gateway', options, async () => {
  const examine = () => spawnSync(server.binary, ['doctor', '--config', server.config, '--data', server.data], { encoding: 'utf8' }).stdout
  const [, command] = await until('doctor names the command', () => /sotto kms (approve telephone \S+) --officer-file FILE/.exec(examine()))
  await until('the log names it too', () => server.log.includes(command))
  for (const officer of officerFlags(server)) runKms(server, ...command.split(' '), officer)
  assert.match(examine(), /the KMS certifies the connector telephone-/)
})

test('an admitted caller is visible to all, and the node holds no plaintext or key (ME7, N5)', options, async (t) => {
  const { ann, code } = await host(t)
  // The gateway could not call back over TLS, for which this phone has no certificate.
  const ctl = spawnSync(server.binary, ['ctl', '-data', server.data, 'sip', 'access', 'set', 'directRequireTls=false', 'directRequireSrtp=false'])
  assert.equal(ctl.status, 0, String(ctl.stderr))
  startPhone(t, '<sip:+14155550123@198.18.0.1>;regint=0', '-e', `/dial sip:${code.replaceAll('-', '')}@198.18.0.1`)
  await ann.page.waitForSelector('.strip.knocks:has-text("by phone")', { timeout: 60_000 })
  await ann.page.click('.strip.knocks [data-action=admit]')
  await lock(ann, 'connector')
  await hearsPhone(ann)
  assert.deepEqual(await findSecrets(ann), { node: [], gateway: ['chat', 'frameKeys', 'frames', 'groupSecrets'] })

  const ben = await cr.person('Ben', link(server, await ann.do(() => window.sotto.state.room), 'Ben').replace('lang=en', 'lang=ja'), { tone: 784, hue: 30, ...small })
  t.after(() => ben.close())
  await lock(ben, 'connector')
  await sameSecurityCode([ann, ben])
  await hearsPhone(ben)
  for (const p of [ann, ben]) {
    await p.page.click('.lock')
    assert.match(await p.page.textContent('.key-holders .connector'), /0123.*Ann/)
    assert.equal(await p.page.getAttribute('.key-holders .certification', 'data-certification'), 'certified')
    await p.page.screenshot({ path: join(pictures, `telephone-${p.name}.png`) })
  }

  // The gateway's next process resumes the call, and Ann is not asked again.
  const findCaller = async () => (await ben.encryption()).members.find((m) => m.connector)?.participant
  const first = await findCaller()
  process.kill(Number(descendants(server.child.pid).find(isGateway)), 'SIGKILL')
  await until('the caller is back in the group', async () => ![first, undefined].includes(await findCaller()))
  await hearsPhone(ben)

  await ann.do(() => window.sotto.remove(window.sotto.state.people.find((p) => p.telephone).id))
  await lock(ben, 'encrypted')
  for (const p of [ann, ben]) assert.deepEqual((await p.encryption()).alarms, [])
})

test('a caller that no host admits causes an announced fallback, and the same search finds its audio', options, async (t) => {
  const { ann, code } = await host(t, { guarded: false })
  dialIn(t, code)
  await ann.page.waitForSelector('.strip.encryption:has-text("has dialed in by phone")', { timeout: 60_000 })
  await agree(ann)
  await hearsPhone(ann)
  assert.deepEqual((await findSecrets(ann)).node, ['chat', 'frames'])
})

test('a host calls a phone from the participant list, and the meeting stays encrypted', options, async (t) => {
  const password = randomUUID()
  writeFileSync(join(server.data, 'password'), password)
  for (const [name, mode] of [['absent', 'manual'], ['desk', 'auto']]) {
    const ctl = spawnSync(server.binary, ['ctl', '-data', server.data, 'sip', 'accounts', 'set', name, `passwordFile=${join(server.data, 'password')}`, 'allowMd5=true', 'requireTls=false', 'srtp=preferred'])
    assert.equal(ctl.status, 0, String(ctl.stderr))
    startPhone(t, `<sip:${name}@198.18.0.1>;auth_pass=${password};answermode=${mode}`)
  }
  await until('the phones are registered', async () => (await server.get('/admin/v1/sip/registrations')).registrations.length === 2)
  const { ann } = await host(t)
  await ann.do(() => window.sotto.state.panel || window.sotto.panel('people'))
  const dial = async (number) => {
    await ann.page.click('[data-action=dial-in]')
    await ann.page.fill('#dial-number', number)
    await ann.page.click('[data-action=dial]')
  }
  await dial('+1 202 555 0100') // the policy allows no country
  await ann.page.click('[data-call=not-allowed] [data-action=dismiss-call]')
  await dial('absent')
  await ann.page.click('[data-call=ringing] [data-action=cancel-call]')
  await ann.page.waitForSelector('.calls', { state: 'hidden' })
  await dial('desk')
  await until('the callee is asked to press 1', async () => (await server.get('/admin/v1/sip/calls')).calls.some((call) => call.state === 'keypad'))
  await lock(ann, 'encrypted')
  pressKey(t, '1')
  await lock(ann, 'connector')
  await hearsPhone(ann)
  assert.ok(await ann.page.isHidden('.calls'))
  assert.deepEqual((await ann.encryption()).alarms, [])
})
