// A hostile node cannot keep a key holder off the screen, and an honest one causes no warning. The assertions read the page, not its state.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { after, afterEach, before, test } from 'node:test'
import { promisify } from 'node:util'
import { Node } from './hostilenode.mjs'
import { chromium, firefox, link, pictures, sameSecurityCode, Server, until } from '../../lab/index.ts'
import { unless } from '../../suites.mjs'

const timeout = 240_000
const slow = { skip: unless('e2ee'), timeout }
const small = { width: 160, height: 90, fps: 4 }
const oneRoom = { rooms: [{ id: 'b1', name: 'One', members: [] }], endsAt: 0 }
const noRooms = { rooms: [], endsAt: 0 }
const people = []
let server
let cr

before(async () => {
  server = new Server('[media]\nshards = 1\n')
  await server.start()
  cr = await chromium()
}, { timeout })

afterEach(() => Promise.all(people.splice(0).map((p) => p.close())))

after(async () => {
  await cr?.close()
  await server?.stop()
})

async function enter(name, url, { rewrite, prepare } = {}) {
  const node = new Node()
  if (rewrite) node.rewrite = rewrite
  const person = await cr.person(name, url, {
    tone: [523, 784, 1175][people.length % 3], hue: 90 * people.length, ...small,
    prepare: async (page) => {
      await node.attach(page)
      await prepare?.(page)
    },
  })
  people.push(person)
  return Object.assign(person, { node })
}

async function host(name, { zeroTrust, ...options } = {}) {
  const person = await enter(name, `${server.url}/?lang=en&name=${name}`, options)
  await person.do(async () => {
    await window.sotto.newMeeting()
    await window.sotto.join()
  })
  await until(`${name} is in the group`, async () => (await person.encryption()).epoch > 0)
  if (zeroTrust) await person.do(() => window.sotto.setEncryption('required', true))
  return Object.assign(person, { room: await person.do(() => window.sotto.state.room) })
}

/** What the main screen and the participant list say. */
const readScreen = (p) => p.do(async () => {
  if (window.sotto.state.panel !== 'people') window.sotto.panel('people')
  await Promise.resolve()
  const readText = (e) => (e?.checkVisibility() ? e.textContent : '')
  return {
    count: Number(readText(document.querySelector('.control[data-action=people] .badge'))),
    rows: [...document.querySelectorAll('.people > li')].map((li) => `${readText(li.querySelector('.person-name'))}: ${li.dataset.presence}`).sort(),
    mark: readText(document.querySelector('[data-mark=elsewhere]')),
  }
})

const shows = (p, rows, mark = '') => until(`${p.name} shows ${rows}`, async () => {
  assert.deepEqual(await readScreen(p), { count: rows.length, rows, mark })
  return true
})

const warns = (p, text) => p.meets('.strip.encryption[data-protection=alarm]:not([hidden])', text)
const reads = (p, line) => until(`${p.name} reads ${line}`, async () => (await p.state()).chat.includes(line))
const countAlarms = (kind) => server.metric(`sotto_signaling_e2ee_alarms_total{kind="${kind}"}`)

/** Withholds every roster entry and event of Eve. With `breakouts`, the node claims that such rooms are open. */
function hideEve(breakouts = noRooms) {
  return (frame) => {
    if (frame.type === 'join.ok') return { ...frame, roster: frame.roster.filter((p) => p.name !== 'Eve'), breakouts }
    return frame.participant?.name === 'Eve' ? null : frame
  }
}

async function photograph(p, name) {
  for (const language of ['ja', 'en']) {
    await p.do((l) => window.sotto.language(l), language)
    for (const [size, viewport, panel] of [['phone', { width: 390, height: 760 }, ''], ['desktop', { width: 1280, height: 800 }, 'people']]) {
      await p.page.setViewportSize(viewport)
      await p.do((x) => window.sotto.state.panel !== x && window.sotto.panel(x || window.sotto.state.panel), panel)
      assert.equal(await p.page.locator('[data-mark=count]').isVisible(), size === 'phone')
      const overlaps = await p.do(() => {
        const boxesOf = (selector) => [...document.querySelectorAll(selector)].filter((e) => e.checkVisibility()).map((e) => e.getBoundingClientRect())
        return boxesOf('[data-mark]').some((a) => boxesOf('.strip').some((b) => a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom))
      })
      assert.equal(overlaps, false, `a strip covers a mark (${language}, ${size})`)
      await p.page.screenshot({ path: join(pictures, `keyholders-${name}-${language}-${size}.png`), animations: 'disabled' })
    }
  }
}

// Row N10.
test('a key holder stays on the screen whatever the roster says (ME8)', { timeout }, async () => {
  const eve = await host('Eve', { zeroTrust: true })
  const ann = await enter('Ann', `${link(server, eve.room, 'Ann')}#e2ee=zero-trust`)
  await sameSecurityCode(people)
  const [entry, own] = ['Eve', 'Ann'].map((name) => ann.node.last('join.ok').roster.find((p) => p.name === name))
  const listed = ['Ann (you): here', 'Eve: here']
  ann.node.rewrite = hideEve()

  for (const participant of [{ ...entry, name: '' }, { ...entry, name: '\u3164\u200b' }, { ...entry, tracks: null }, { ...entry, telephone: true }]) {
    ann.node.inject({ type: 'updated', participant })
    await shows(ann, listed)
  }
  ann.node.inject({ type: 'updated', participant: { ...entry, name: 'Ann (you)' } })
  await ann.meets('.people .person-notes', 'Same name as you · joined as Eve')

  // Parts of the page that the node breaks do not freeze the list.
  ann.node.inject({ type: 'recording', recording: null })
  ann.node.inject({ type: 'breakouts', breakouts: oneRoom })
  ann.node.inject({ type: 'moved', room: '', roster: [own, own, null] })
  await shows(ann, ['Ann (you): here', 'Eve: elsewhere'], 'Can listen from other rooms: 1')
  await ann.do(() => window.sotto.chat('hello'))
  await reads(eve, 'Ann: hello')

  ann.node.ignores = ['e2ee.reset']
  const reported = await countAlarms('hidden')
  ann.node.inject({ type: 'joined', participant: { ...entry, broadcast: true } })
  await shows(ann, ['Ann (you): here', 'Eve: unlisted'])
  await warns(ann, 'are paused')
  assert.equal((await ann.encryption()).alarmCounts.hidden, 1)
  await until('the node counts the alarm', async () => await countAlarms('hidden') === reported + 1)
})

test('flickering breakout rooms neither hide a member nor renew its grace', slow, async () => {
  const eve = await host('Eve', { zeroTrust: true })
  const ann = await enter('Ann', `${link(server, eve.room, 'Ann')}#e2ee=zero-trust`)
  await sameSecurityCode(people)
  ann.node.rewrite = hideEve()
  ann.node.inject({ type: 'left', participant: (await eve.state()).me, reason: 'moved' })
  const flicker = setInterval(() => {
    for (const breakouts of [oneRoom, noRooms]) ann.node.inject({ type: 'breakouts', breakouts })
  }, 2000)
  try {
    await shows(ann, ['Ann (you): here', 'Eve: elsewhere'], 'Can listen from other rooms: 1')
    await warns(ann, 'are paused')
    await shows(ann, ['Ann (you): here', 'Eve: unlisted'])
    await ann.page.waitForSelector(`.tile[data-participant="${(await eve.state()).me}"]`)
    await ann.do(() => window.sotto.chat('secret'))
    await ann.meets('.notice', 'was not sent')
    await photograph(ann, 'unlisted')
  } finally {
    clearInterval(flicker)
  }
  assert.deepEqual((await eve.state()).chat, [])
})

test('a member that only passes through, or only gets a Welcome, is announced', slow, async () => {
  const ann = await host('Ann', { rewrite: hideEve(oneRoom) })
  await ann.do(() => window.sotto.chat('earlier'))
  // Other notices do not displace the announcement.
  ann.node.rewrite = (frame) => {
    for (let i = 0; frame.type === 'encryption' && i < 6; i++) {
      ann.node.inject({ type: 'joined', participant: { id: `x${i}`, name: `Extra ${i}`, role: 'participant', tracks: [], connected: true } })
      ann.node.inject({ type: 'left', participant: `x${i}`, reason: 'leave' })
    }
    return hideEve(oneRoom)(frame)
  }
  const announced = until('the announcement outlasts the flood', () => ann.do(() => {
    const texts = [...document.querySelectorAll('.notice')].map((notice) => notice.textContent)
    return texts.length >= 4 && texts.some((text) => text.includes('Eve received the meeting’s keys'))
  }))
  const eve = await enter('Eve', link(server, ann.room, 'Eve'))
  await announced
  await reads(eve, 'Ann: earlier')
  await eve.do(() => window.sotto.leave())
  await shows(ann, ['Ann (you): here'])

  // Ann never learns that her commit was accepted, and stays in an epoch whose chat key Eve gets.
  ann.node.rewrite = (frame) => (['e2eeCommit', 'encryption'].includes(frame.type) ? null : hideEve(oneRoom)(frame))
  const again = await enter('Eve', link(server, ann.room, 'Eve'))
  await shows(ann, ['Ann (you): here', 'Eve: elsewhere'], 'Can listen from other rooms: 1')
  await ann.do(() => window.sotto.chat('later'))
  await reads(again, 'Ann: later')
  assert.deepEqual((await ann.encryption()).members.map((m) => m.name), ['Ann'])
})

test('a key holder stays on the screen through a reset, a restart of the node and a takeover', slow, async () => {
  const eve = await host('Eve')
  const ann = await enter('Ann', link(server, eve.room, 'Ann'), { rewrite: hideEve(oneRoom) })
  const showsEve = () => shows(ann, ['Ann (you): here', 'Eve: elsewhere'], 'Can listen from other rooms: 1')
  await showsEve()

  // Out of the group, Ann goes on sending with her old keys.
  ann.node.ignores = ['e2ee.key']
  ann.node.inject({ type: 'e2eeReset', reason: 'restart' })
  await until('Ann is out of the group', async () => (await ann.encryption()).code === '')
  await eve.seesAndHears([ann])
  await showsEve()
  ann.node.ignores = []

  const { me } = await ann.state()
  await server.kill()
  await server.start()
  await until('Ann has a new session', async () => (await ann.state()).me !== me)
  await sameSecurityCode(people)
  await showsEve()

  const { resumes } = await ann.do(() => window.sotto.stats)
  await promisify(execFile)(server.binary, ['ctl', '--data', server.data, 'node', 'upgrade'])
  await until('Ann has resumed', async () => (await ann.do(() => window.sotto.stats)).resumes > resumes)
  await ann.do(() => window.sotto.chat('after the takeover'))
  await reads(eve, 'Ann: after the takeover')
  await showsEve()
})

/** Makes a page claim in its MLS credential to be a connector. */
const poseAs = (connector) => (page) => page.addInitScript((kind) => {
  const { stringify } = JSON
  JSON.stringify = (value, ...rest) => stringify(value?.participant && value.features ? { ...value, connector: kind, admittedBy: 'p_gone' } : value, ...rest)
}, connector)

test('a connector of the node is shown as what the tree says, or gets no keys', slow, async () => {
  for (const [kind, title] of [['recorder', 'Recorder'], ['invented', 'Unknown service']]) {
    // It creates the group, and the roster presents it as a person.
    const eve = await host('Eve', { prepare: poseAs(kind) })
    const ann = await enter('Ann', link(server, eve.room, 'Ann'))
    await shows(ann, ['Ann (you): here', `${title}: here`])
    await ann.meets('.tile .plate-name', title)
    await Promise.all(people.splice(0).map((p) => p.close()))
  }
  const ann = await host('Ann')
  const eve = await enter('Eve', link(server, ann.room, 'Eve'), { prepare: poseAs('recorder') })
  await warns(ann, 'without a host’s request')
  assert.equal((await eve.encryption()).epoch, 0)
})

test('honest joins, breakout rooms and departures change each row once and raise no warning', slow, async (t) => {
  const ff = await firefox()
  t.after(() => ff.close())
  const ann = await host('Ann')
  await shows(ann, ['Ann (you): here'])
  await ann.do(() => {
    window.changes = []
    const describe = (e) => (e.matches?.('.notice') ? e.textContent : e.matches?.('.people > li') && `row ${e.querySelector('.person-name').textContent}`)
    new MutationObserver((records) => {
      const added = records.flatMap((record) => [...record.addedNodes])
      const removed = records.flatMap((record) => [...record.removedNodes])
      window.changes.push(...added.filter((e) => !removed.includes(e)).map(describe).filter(Boolean)) // not those that only move
    }).observe(document.body, { childList: true, subtree: true })
  })
  const ben = await ff.person('Ben', link(server, ann.room, 'Ben'), { tone: 784, hue: 120, ...small })
  people.push(ben)
  await sameSecurityCode(people)
  const cleo = await enter('Cleo', link(server, ann.room, 'Cleo'))
  await sameSecurityCode(people)
  const ids = await Promise.all([ben, cleo].map(async (p) => (await p.state()).me))
  await ann.do((participants) => window.sotto.openBreakouts([{ name: 'One', participants }], 0), ids)
  await shows(ann, ['Ann (you): here', 'Ben: elsewhere', 'Cleo: elsewhere'], 'Can listen from other rooms: 2')
  await shows(ben, ['Ann: elsewhere', 'Ben (you): here', 'Cleo: here'], 'Can listen from other rooms: 1')
  await ann.do(() => window.sotto.closeBreakouts())
  await shows(ann, ['Ann (you): here', 'Ben: here', 'Cleo: here'])
  await cleo.do(() => window.sotto.leave())
  await shows(ann, ['Ann (you): here', 'Ben: here'])
  await shows(ben, ['Ann: here', 'Ben (you): here']) // Firefox has checked a path secret
  const changes = await ann.do(() => window.changes)
  assert.deepEqual(changes.filter((change) => change.startsWith('row')), ['row Ben', 'row Cleo'])
  assert.deepEqual(changes.filter((change) => change.includes('keys')), [])
  for (const p of [ann, ben]) assert.deepEqual((await p.encryption()).alarmCounts, {})

  await ann.do((participants) => window.sotto.openBreakouts([{ name: 'One', participants }], 0), ids.slice(0, 1))
  await shows(ann, ['Ann (you): here', 'Ben: elsewhere'], 'Can listen from other rooms: 1')
  await photograph(ann, 'breakouts')
})

test('a page that stalls during a removal raises no alarm', slow, async () => {
  const ann = await host('Ann')
  const ben = await enter('Ben', link(server, ann.room, 'Ben'))
  await sameSecurityCode(people)
  await ann.do(() => {
    const timer = setInterval(() => {
      if (window.sotto.state.people.length > 1) return
      clearInterval(timer)
      window.stalledWith = window.sotto.state.encryption.keyHolders.length
      for (const end = performance.now() + 17_000; performance.now() < end;);
    })
  })
  await ben.do(() => window.sotto.leave())
  await shows(ann, ['Ann (you): here'])
  assert.equal(await ann.do(() => window.stalledWith), 2, 'the stall began before the removal')
  assert.deepEqual((await ann.encryption()).alarms, [])
})
