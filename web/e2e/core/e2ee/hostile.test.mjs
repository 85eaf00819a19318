// A hostile node is detected by the clients, with a visible message. A proxy in front of the WebSocket forges signaling; a build of the
// server with testdata/hostile.go forges media.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, afterEach, before, test } from 'node:test'
import { Node } from './hostilenode.mjs'
import { chromium, link, pictures, root, sameSecurityCode, Server, until } from '../../lab/index.ts'
import { selected, unless } from '../../suites.mjs'

const timeout = 180_000
const scratch = mkdtempSync(join(tmpdir(), 'sotto-hostile-'))
const modeFile = join(scratch, 'mode')
let server
let cr
const people = []

function buildHostileServer() {
  const router = join(root, 'sfu/forward/router.go')
  const forward = '\tl.take(b, h, ext, codec, in.repair, now)\n'
  const source = readFileSync(router, 'utf8')
  assert.ok(source.includes(forward), 'the router has changed')
  writeFileSync(join(scratch, 'router.go'), source.replace(forward, `\tmisbehave(b, h, t.kind)\n${forward}`))
  const Replace = { [router]: join(scratch, 'router.go'), [join(root, 'sfu/forward/hostile.go')]: join(root, 'web/e2e/testdata/hostile.go') }
  writeFileSync(join(scratch, 'overlay.json'), JSON.stringify({ Replace }))
  execFileSync('go', ['build', '-trimpath', '-overlay', join(scratch, 'overlay.json'), '-o', join(scratch, 'sotto'), './cmd/sotto'], { cwd: root })
  process.env.SOTTO_HOSTILE = modeFile
  return join(scratch, 'sotto')
}

before(async () => {
  server = new Server('[media]\nshards = 1\n', selected('e2ee') ? { binary: buildHostileServer() } : {})
  await server.start()
  cr = await chromium()
}, { timeout: 600_000 })

afterEach(async () => {
  rmSync(modeFile, { force: true })
  await Promise.all(people.splice(0).map((p) => p.close()))
})

after(async () => {
  await cr?.close()
  await server?.stop()
  rmSync(scratch, { recursive: true })
})

async function enter(name, url, rewrite) {
  const node = new Node()
  if (rewrite) node.rewrite = rewrite
  const tone = [523, 784, 1175][people.length]
  const person = await cr.person(name, url, { tone, hue: 90 * people.length, width: 160, height: 90, fps: 6, prepare: (page) => node.attach(page) })
  people.push(person)
  return Object.assign(person, { node })
}

/** Ann hosts a new meeting, which the others join. */
async function meet(names, rewrites = {}) {
  const ann = await enter('Ann', `${server.url}/?lang=en&name=Ann`, rewrites.Ann)
  await ann.do(async () => {
    await window.sotto.newMeeting()
    await window.sotto.join()
  })
  await sameSecurityCode([ann])
  ann.room = await ann.do(() => window.sotto.state.room)
  for (const name of names) {
    await enter(name, link(server, ann.room, name), rewrites[name])
    await sameSecurityCode(people)
  }
  return people
}

const warns = (p, text) => until(`${p.name} is warned: ${text}`, async () => {
  const strip = p.page.locator('.strip.encryption[data-protection=alarm]')
  return await strip.isVisible() && (await strip.textContent()).includes(text)
})
const alarms = async (p) => (await p.encryption()).alarms.map((alarm) => alarm.kind)
const quiet = (p, o) => until(`${p.name} no longer hears ${o.name}`, async () => Math.abs(((await p.tones())[o.name] ?? 0) - o.tone) > 12)

test('flipped bits are dropped and reported', { skip: unless('e2ee'), timeout }, async () => {
  const [ann, ben] = await meet(['Ben'])
  await ben.seesAndHears([ann])
  assert.deepEqual(await alarms(ben), [])
  writeFileSync(modeFile, 'flip')
  await warns(ben, 'Audio or video from Ann was altered')
  await quiet(ben, ann)
  await ben.page.screenshot({ path: join(pictures, 'alarm.png') })
  rmSync(modeFile)
  await ben.seesAndHears([ann])
})

test('replayed frames are dropped and reported', { skip: unless('e2ee'), timeout }, async () => {
  const [ann, ben] = await meet(['Ben'])
  await ben.seesAndHears([ann])
  assert.deepEqual(await alarms(ben), [])
  writeFileSync(modeFile, 'replay')
  await warns(ben, 'Old content from Ann arrived again')
})

test('swapped senders are reported', { skip: unless('e2ee'), timeout }, async () => {
  const [ann, ben, cleo] = await meet(['Ben', 'Cleo'])
  await ann.seesAndHears([ben, cleo])
  const { slots } = ann.node.last('slots')
  const bound = slots.filter((slot) => slot.track)
  const sourceOf = await ann.do(() => Object.fromEntries(window.sotto.roster.flatMap((p) => p.tracks.map((t) => [t.id, t.source]))))
  const counterpart = (slot) => bound.find((o) => o.participant !== slot.participant && sourceOf[o.track] === sourceOf[slot.track])
  ann.node.rewrite = (frame) => (frame.type === 'slots' ? null : frame)
  ann.node.inject({ type: 'slots', slots: slots.map((slot) => (slot.track ? { ...counterpart(slot), mid: slot.mid, participant: '' } : slot)) })
  await warns(ann, 'comes from another participant')
})

// N5
test('chat that is altered, replayed or attributed to another author is not shown', { timeout }, async () => {
  const [ann, ben] = await meet(['Ben'])
  await ann.do(() => window.sotto.chat('I agree'))
  const line = await until('the message', () => ben.node.last('chat'))
  const me = (await ben.state()).me
  for (const [forged, warning] of [
    [{ id: `${line.id}1` }, 'Old content from Ann arrived again'],
    [{ id: `${line.id}2`, from: me, name: 'Ben' }, 'A message from Ben could not be authenticated'],
    [{ id: `${line.id}3`, sealed: `${line.sealed.slice(0, 30)}${line.sealed[30] === 'A' ? 'B' : 'A'}${line.sealed.slice(31)}` }, 'A message from Ann could not be authenticated'],
  ]) {
    ben.node.inject({ ...line, ...forged })
    await warns(ben, warning)
    await ben.page.click('[data-action=dismiss]')
  }
  ben.node.inject({ ...line, id: `${line.id}4`, text: 'in the clear', sealed: undefined })
  await ann.do(() => window.sotto.chat('Bye'))
  await until('the next message', async () => (await ben.state()).chat.includes('Ann: Bye'))
  assert.deepEqual((await ben.state()).chat, ['Ann: I agree', 'Ann: Bye'])
})

test('a member gives no keys to a participant that the node hides', { skip: unless('e2ee'), timeout }, async () => {
  const [ann] = await meet([], { Ann: (frame) => (frame.type === 'joined' ? null : frame) })
  const eve = await enter('Eve', link(server, ann.room, 'Eve'))
  await warns(ann, 'hides or misdescribes Eve')
  await warns(eve, 'did not accept')
  await sameSecurityCode([ann])
  assert.equal((await eve.encryption()).epoch, 0)
})

test('a joiner sends nothing to a group with a hidden member (ME8)', { timeout }, async () => {
  const [ann] = await meet([])
  const hideAnn = (frame) => (frame.type === 'join.ok' ? { ...frame, roster: frame.roster.filter((p) => p.name !== 'Ann') } : frame)
  const ben = await enter('Ben', link(server, ann.room, 'Ben'), hideAnn)
  await warns(ben, 'hides or misdescribes Ann')
  await warns(ben, 'are paused')
  await ben.do(() => window.sotto.chat('secret'))
  await ben.meets('.notice', 'was not sent')
  await until('Ben has encoded video', () => ben.do(async () => [...(await window.sotto.pc.getStats()).values()].some((s) => s.framesEncoded > 10)))
  assert.equal((await ann.received())['Ben camera']?.frames ?? 0, 0)
})

test('another key under the ID of a member is refused', { skip: unless('e2ee'), timeout }, async () => {
  const [ann, ben] = await meet(['Ben'])
  // Eve is made to name Ben in her credential, and the node orders her KeyPackage in place of his leaf.
  const { me } = await ben.state()
  const asBen = (frame) => (frame.type === 'join.ok' ? { ...frame, participant: me } : frame)
  ann.node.rewrite = (frame) => (frame.type === 'e2eeTask' && frame.add.length > 0
    ? { ...frame, remove: [me], keep: frame.keep.filter((id) => id !== me), add: [{ ...frame.add[0], participant: me }] } : frame)
  await enter('Eve', link(server, ann.room, 'Eve'), asBen)
  await warns(ann, 'A different key was presented under the name of Ben')
})

test('a fallback is shown even if the node breaks the rest of the page', { skip: unless('e2ee'), timeout }, async () => {
  const [ann] = await meet([])
  ann.node.inject({ type: 'recording', recording: null })
  ann.node.inject({ type: 'encryption', encryption: { ...ann.node.last('encryption').encryption, fallback: [null] } })
  await ann.page.waitForSelector('.lock[data-protection=fallback]')
  await ann.meets('.strip.encryption', 'Not end-to-end encrypted')
})

test('an earlier epoch is refused', { timeout }, async () => {
  const [ann, ben] = await meet(['Ben'])
  const code = await sameSecurityCode(people)
  const commit = ann.node.last('e2eeCommit')
  const { encryption } = ann.node.last('encryption')
  for (const forged of [commit, { type: 'encryption', encryption: { ...encryption, phase: 'execute', epoch: encryption.epoch - 1 } }]) {
    ann.node.inject(forged)
    await warns(ann, 'tried to return to an old key')
    await ann.page.click('[data-action=dismiss]')
  }
  assert.equal(await sameSecurityCode(people), code)

  // Under a new number the commit fails in MLS, and the member gets a new leaf.
  ann.node.inject({ ...commit, epoch: commit.epoch + 1 })
  await warns(ann, 'An invalid key update was refused')
  await until('a new epoch', async () => await sameSecurityCode(people) !== code)
  assert.ok((await ann.encryption()).log.some((change) => change.kind === 'restarted'))
  await ben.seesAndHears([ann])
})

test('a fallback, a restart or a join without required is refused', { timeout }, async () => {
  // Ann is made the node's accomplice: she restarts the group without learning that it is required.
  const lower = (frame) => (frame.encryption ? { ...frame, encryption: { ...frame.encryption, policy: 'preferred' } } : frame)
  const [ann, ben] = await meet(['Ben'], { Ann: lower })
  const { epoch } = await ben.encryption()
  ben.node.ignores = ['e2ee.reset']
  await ann.do(() => window.sotto.setEncryption('required'))
  await warns(ben, 'tried to weaken the required encryption')
  await until('Ben stops sending', async () => (await ben.encryption()).mode === 'starting')
  assert.equal((await ben.encryption()).epoch, epoch)
  await ben.page.click('[data-action=dismiss]')

  const { encryption } = ben.node.last('encryption')
  ben.node.inject({ type: 'encryption', encryption: { ...encryption, phase: 'execute', fallback: [{ kind: 'recording' }] } })
  await warns(ben, 'tried to weaken the required encryption')
  assert.equal((await ben.encryption()).mode, 'starting')

  const cleo = await enter('Cleo', `${link(server, ann.room, 'Cleo')}#e2ee=required`, lower)
  await cleo.meets('main', 'The link requires stronger encryption')
})
