// The lobby and breakout rooms, with two Chromium pages: who knocks waits and sees nothing, and whoever goes to another room of the meeting
// keeps camera, microphone and connection.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { chromium, link, sameSecurityCode, Server, until } from '../../lab/index.ts'

const server = new Server()
let cr
let ann // the host
let ben
let room

before(async () => {
  await server.start()
  cr = await chromium()
}, { timeout: 120_000 })

after(async () => {
  await cr?.close()
  await server.stop()
})

const inMeeting = (p) => until(`${p.name} is in`, async () => (await p.state()).media === 'connected')
const look = (p) => p.do(() => {
  const { state, own, pc } = window.sotto
  window.kept ??= { pc, camera: own.camera, microphone: own.microphone }
  return {
    lobby: state.lobby, breakout: state.breakout, people: state.people.length, chat: state.chat.map((l) => l.text), knocks: state.knocks.map((k) => k.name),
    kept: window.kept.pc === pc && window.kept.camera === own.camera && own.camera?.readyState === 'live' && window.kept.microphone === own.microphone,
  }
})

test('who knocks waits and sees nothing, until the host opens (C10)', { timeout: 180_000 }, async () => {
  ann = await cr.person('Ann', `${server.url}/?lang=en`, { tone: 523, hue: 200 })
  await ann.page.fill('#name', 'Ann')
  await ann.page.click('[data-action=new]')
  await until('the preview', async () => (await ann.state()).screen === 'preview')
  room = new URL(ann.page.url()).pathname.split('/').pop()
  const code = await until('the code of the meeting', () => ann.do(() => window.sotto.state.code))
  assert.match(await ann.do(() => window.sotto.state.code), /^\d{3}-\d{3}-\d{4}$/, String(code))
  await ann.page.click('[data-action=join]')
  await inMeeting(ann)
  await ann.do(() => window.sotto.setDoor({ lobby: true }))
  await ann.do(() => window.sotto.chat('from before'))

  ben = await cr.person('Ben', link(server, room, 'Ben'), { tone: 784, hue: 30 })
  await until('Ben waits', async () => (await look(ben)).lobby === 'hosted')
  const { people, chat } = await look(ben)
  assert.deepEqual({ people, chat }, { people: 0, chat: [] })
  await until('Ann knows', async () => (await look(ann)).knocks.includes('Ben'))
  await ann.do(() => window.sotto.admit())
  await inMeeting(ben)
  await ben.seesAndHears([ann])
  await until('Ben reads what was written before', async () => (await look(ben)).chat.includes('from before'))
})

test('people go to a breakout room and come back with their devices on (C10)', { timeout: 180_000 }, async () => {
  await ben.do(() => { window.kept = undefined })
  assert.equal((await look(ben)).kept, true)
  const { offers } = await ben.state()
  await ann.do(() => window.sotto.openBreakouts([{ name: 'One', participants: [window.sotto.roster.find((p) => p.name === 'Ben').id] }], 0))
  await until('Ben is in the breakout room', async () => (await look(ben)).breakout !== '')
  await until('Ben is alone', async () => (await look(ben)).people === 1)
  await ann.do(() => window.sotto.move(window.sotto.state.breakouts.rooms[0].id))
  await ben.seesAndHears([ann])
  await sameSecurityCode([ann, ben])
  await ann.do(() => window.sotto.closeBreakouts())
  for (const p of [ann, ben]) await until(`${p.name} is back`, async () => (await look(p)).breakout === '')
  await ben.seesAndHears([ann])
  await ann.seesAndHears([ben])
  assert.equal((await look(ben)).kept, true, 'camera, microphone and connection stay')
  assert.equal((await ben.state()).offers, offers, 'and no offer was needed')
})
