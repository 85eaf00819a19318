// The certificates of connectors, against a hostile node that runs a telephone connector of its own.
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { request } from 'node:http'
import { join } from 'node:path'
import { after, afterEach, before, test } from 'node:test'
import { approveConnector } from '../core/e2ee/approval.mjs'
import { agree, consentDialog, decline, isAsked } from '../core/e2ee/consent.mjs'
import { chromium, link, pictures, root, sameSecurityCode, Server, until } from '../lab/index.ts'

const server = new Server('[sip]\nenabled = true\n')
const timeout = 240_000
const binary = join(server.data, 'rogueconnector')
const keyFile = join(server.data, 'sip', 'service.key')
const cleanups = []
let cr
let gatewayToken

/** Resolves to the status of the response. */
const setMailDomains = (mailDomains) => new Promise((resolve, reject) => {
  const options = { socketPath: join(server.data, 'identity/admin.sock'), method: 'PUT', path: '/v1/organisations/localhost', headers: { 'content-type': 'application/json' } }
  request(options, (response) => resolve(response.resume().statusCode)).on('error', reject).end(JSON.stringify({ name: 'localhost', mailDomains }))
})

before(async () => {
  mkdirSync(pictures, { recursive: true })
  execFileSync('go', ['build', '-ldflags=-s -w', '-o', binary, './web/e2e/testdata/rogueconnector'], { cwd: root })
  await server.start()
  cr = await chromium()
  await approveConnector(server, 'telephone', keyFile)
  assert.equal(await setMailDomains(['mail.example']), 200) // the Go connector and the browsers must still find the KMS
  gatewayToken = (await server.get('/admin/v1/sip/token')).token
}, { timeout: 600_000 })

afterEach(() => Promise.all(cleanups.splice(0).map((cleanup) => cleanup())))

after(async () => {
  await cr?.close()
  await server.stop()
})

async function enter(name, url) {
  const person = await cr.person(name, url, { tone: name === 'Ann' ? 523 : 784, hue: 30 * name.charCodeAt(0), width: 160, height: 90, fps: 1 })
  cleanups.push(() => person.close())
  return person
}

/** Ann hosts a new meeting, which Ben joins. */
async function meet() {
  const ann = await enter('Ann', `${server.url}/?lang=en&name=Ann`)
  await ann.do(async () => {
    await window.sotto.newMeeting()
    await window.sotto.join()
  })
  await sameSecurityCode([ann])
  ann.room = await ann.do(() => window.sotto.state.room)
  const ben = await enter('Ben', link(server, ann.room, 'Ben'))
  await sameSecurityCode([ann, ben])
  return [ann, ben]
}

/** Starts the connector, and has the host admit it. `read` collects the chat that it can decrypt. */
async function admitCaller(host, certificate) {
  const child = spawn(binary, [server.url, gatewayToken, host.room, keyFile, certificate], {
    env: { ...process.env, SSL_CERT_FILE: join(server.data, 'tls/cert.pem') }, stdio: ['ignore', 'pipe', 'inherit'],
  })
  cleanups.push(() => child.kill())
  const caller = { read: '', child }
  child.stdout.on('data', (text) => { caller.read += text })
  await host.page.click('.strip.knocks [data-action=admit]', { timeout: 90_000 })
  return caller
}

const certifications = async (p) => (await p.encryption()).keyHolders.filter((holder) => holder.connector).map((holder) => holder.connector.certification.state)
const shows = (p, ...states) => until(`${p.name} shows [${states}]`, async () => String(await certifications(p)) === String(states))
const hearsBen = (ann, wanted) => until(`Ann hears Ben: ${wanted}`, async () => (Math.abs(((await ann.tones()).Ben ?? 0) - 784) <= 12) === wanted)
const chat = (p, text) => p.do((words) => Promise.resolve(window.sotto.chat(words)).catch(() => {}), text)
const warns = (p) => p.page.waitForSelector('.strip.encryption[data-protection=alarm]:has-text("invalid certificate")', { timeout: 60_000 })
const shot = (p, name) => p.page.screenshot({ path: join(pictures, `certificate-${name}.png`) })
const countAlarms = () => server.metric('sotto_signaling_e2ee_alarms_total{kind="certificate"}').catch(() => 0)

/** The caller reads what Ann writes after Ben, and nothing of Ben's. */
async function expectSilence(ann, ben, caller) {
  await hearsBen(ann, false)
  await chat(ben, 'from Ben')
  await chat(ann, 'from Ann')
  await until('the caller reads Ann', () => caller.read.includes('from Ann'))
  assert.doesNotMatch(caller.read, /from Ben/)
}

test('a certified connector needs no question, and the dialog says whose word that is', { timeout }, async () => {
  const [ann, ben] = await meet()
  const caller = await admitCaller(ann, 'genuine')
  for (const p of [ann, ben]) {
    await shows(p, 'certified')
    assert.equal(await isAsked(p), false)
  }
  await chat(ben, 'from Ben')
  await until('the caller reads Ben', () => caller.read.includes('from Ben'))
  await ben.do(() => window.sotto.state.panel || window.sotto.panel('people'))
  await ben.page.waitForSelector('.person-notes:has-text("Service certified by localhost")')
  await ben.page.click('.lock')
  assert.match(await ben.page.textContent('.certification'), /localhost certifies it as a telephone gateway.*Only the meeting server names/)
  await shot(ben, 'certified')

  const { service, chain } = await ben.do(async () => {
    const trust = await window.sotto.account.do.fetchKmsTrust('', true)
    return { service: trust.service, chain: trust.chain.length }
  })
  assert.equal(chain, 1, 'the chain of the identity frame is available for a certificate without one')
  const cat = await enter('Cat', `${link(server, ann.room, 'Cat')}#id=${service.fingerprint}`)
  await shows(cat, 'certified')
  await cat.page.click('.lock')
  assert.match(await cat.page.textContent('.certification'), /Your invite link names/)
})

test('without a certificate, the host is asked before it is added, and the others before they send (ME9)', { timeout }, async () => {
  const [ann, ben] = await meet()
  const declined = await admitCaller(ann, 'none')
  await ann.page.waitForSelector(`${consentDialog}:has-text("Admit an uncertified service?")`, { timeout: 60_000 })
  await shot(ann, 'host')
  await decline(ann)
  await until('the caller is removed', () => declined.child.exitCode !== null)
  assert.equal((await ben.encryption()).log.filter((change) => change.name === 'Caller').length, 0)

  const caller = await admitCaller(ann, 'none')
  await until('Ann is asked', () => isAsked(ann))
  const { epoch } = await ann.encryption()
  await until('the node has offered it more often than it would after refusals', async () => (await ann.encryption()).epoch > epoch + 3)
  assert.deepEqual(await certifications(ben), [])
  await agree(ann)
  await shows(ben, 'uncertified')
  await until('Ben is asked', () => isAsked(ben))
  await shot(ben, 'participant')
  await expectSilence(ann, ben, caller)
  await agree(ben)
  await hearsBen(ann, true)

  caller.child.kill()
  await ann.do(() => window.sotto.remove(window.sotto.state.people.find((p) => p.telephone).id))
  await shows(ben)
  await admitCaller(ann, 'none')
  await shows(ben, 'uncertified')
  assert.deepEqual([await isAsked(ann), await isAsked(ben)], [false, false], 'one agreement covers the kind')
})

test('a forged or stolen certificate is reported, and its holder is not added (ME9)', { timeout }, async () => {
  for (const certificate of ['forged', 'stolen']) {
    const counted = await countAlarms()
    const [ann, ben] = await meet()
    await admitCaller(ann, certificate)
    await warns(ann)
    await until('the node counts the alarm', async () => await countAlarms() > counted)
    await ann.page.waitForSelector('.strip.knocks [data-action=admit]', { timeout: 60_000 }) // it was refused, and knocks again
    for (const p of [ann, ben]) assert.deepEqual((await p.encryption()).log.filter((change) => change.name === 'Caller'), [])
    await Promise.all(cleanups.splice(0).map((cleanup) => cleanup()))
  }
})

test('if the host cannot verify a forgery and admits it, the others still send nothing (ME9)', { timeout }, async () => {
  const [ann, ben] = await meet()
  // To a guest whose link names another identity service, the genuine one is as good as blocked.
  await ann.do(() => history.replaceState(null, '', `#id=${'A'.repeat(22)}`))
  const caller = await admitCaller(ann, 'forged')
  await agree(ann)
  await warns(ben)
  await shows(ben, 'invalid')
  await expectSilence(ann, ben, caller)
  await ben.page.click('.lock')
  await shot(ben, 'invalid')
  await ann.do(() => window.sotto.remove(window.sotto.state.people.find((p) => p.telephone).id))
  await hearsBen(ann, true)
})
