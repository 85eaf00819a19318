// The current web client and a released SDK bundle follow and commit in a group whose commits are spread over its members.
// LARGE_GROUP sets the number of other members, which is even. Above 200 only the current client joins.
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { test } from 'node:test'
import { chromium, link, pictures, root, Server, until } from '../../lab/index.ts'
import { needsCommit } from '../../lab/require.mjs'

const release = 'ce460697'
const size = Number(process.env.LARGE_GROUP ?? 40)
const small = { width: 320, height: 180 }

/** Returns a function that gives the crowd a command, and resolves when the group has settled. */
function startCrowd(t, server, room) {
  const binary = join(server.data, 'crowdbot')
  execFileSync('go', ['build', '-o', binary, './test/lab/crowd/crowdbot'], { cwd: root })
  const child = spawn(binary, [server.url, room], {
    env: { ...process.env, SSL_CERT_FILE: join(server.data, 'tls/cert.pem') }, stdio: ['pipe', 'pipe', 'inherit'],
  })
  t.after(() => child.kill())
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  return async (command) => {
    child.stdin.write(`${command}\n`)
    const { done } = await lines.next()
    assert.ok(!done, `the crowd has failed at "${command}"`)
  }
}

test('current and released web clients follow and commit in a large group', { skip: needsCommit(release), timeout: 400_000 }, async (t) => {
  const server = new Server(`[media]\nmax_participants = ${size + 50}\n`)
  await server.start()
  t.after(() => server.stop())
  const browser = await chromium()
  t.after(() => browser.close())
  const ann = await browser.person('Ann', `${server.url}/`, { tone: 523, hue: 200, ...small })
  const post = async (path, data) => (await ann.page.request.post(server.url + path, { data })).json()
  const { room } = await post('/api/v1/meetings', {})
  const command = startCrowd(t, server, room)

  const clients = []
  const agreeOn = (others) => until(`one security code for ${others + clients.length} members`, async () => {
    const statuses = await Promise.all(clients.map((readStatus) => readStatus()))
    for (const { mode, members, alarms, code } of statuses) assert.deepEqual([mode, members.length, alarms, code], ['encrypted', others + clients.length, [], statuses[0].code])
    return true
  })
  await command(`grow ${size}`)
  const ben = await browser.person('Ben', link(server, room, 'Ben'), { tone: 784, hue: 30, ...small })
  clients.push(() => ben.encryption())
  await agreeOn(size)
  t.diagnostic((await ben.do(() => window.sotto.log)).filter((line) => /joined|e2ee/.test(line)).join('; '))
  await command('grow 1') // the sibling of Ben's leaf

  if (size <= 200) {
    const body = execFileSync('git', ['show', `${release}:web/dist/sdk/sotto.js`], { cwd: root, maxBuffer: 1 << 26 })
    await ann.page.route('**/released.js', (route) => route.fulfill({ body, contentType: 'text/javascript' }))
    await ann.page.route('**/empty', (route) => route.fulfill({ body: '<!doctype html>', contentType: 'text/html' }))
    await ann.page.context().grantPermissions(['local-network-access'])
    await ann.page.goto(`${server.url}/empty`)
    const { token } = await post(`/api/v1/meetings/${room}/token`, { name: 'Ann' })
    await ann.do(async (options) => { window.meeting = await (await import('/released.js')).join(options) }, { server: server.url, token, name: 'Ann' })
    clients.push(() => ann.do(() => window.meeting.encryption))
    await agreeOn(size + 1)
  }
  await command('grow 1') // the sibling of Ann's leaf
  for (const i of clients.keys()) {
    await agreeOn(size + 2 - i)
    await command(`yield ${size + i}`)
  }
  await command('grow 30')
  await command('leave 5')
  await command(`leave ${size + 20}`)
  await agreeOn(size + 30 - clients.length)
})

test('two browsers keep keys and media in a meeting of 200', { timeout: 400_000 }, async (t) => {
  const maxParticipants = 200
  const server = new Server(`[media]\nmax_participants = ${maxParticipants}\n`)
  await server.start()
  t.after(() => server.stop())
  const browser = await chromium()
  t.after(() => browser.close())
  const ann = await browser.person('Ann', `${server.url}/`, { tone: 523, hue: 200, ...small })
  const { room } = await (await ann.page.request.post(`${server.url}/api/v1/meetings`, { data: {} })).json()
  const command = startCrowd(t, server, room)
  await ann.page.goto(link(server, room, 'Ann')) // as the oldest member, she commits the Adds
  await until('Ann has keys', async () => (await ann.encryption()).mode === 'encrypted')
  await command(`grow ${maxParticipants - 2}`)
  const ben = await browser.person('Ben', link(server, room, 'Ben'), { tone: 784, hue: 30, ...small })
  const checkMeeting = async () => {
    await until('one security code', async () => {
      const [a, b] = await Promise.all([ann.encryption(), ben.encryption()])
      return a.code === b.code && a.members.length === maxParticipants
    })
    for (const [person, other] of [[ann, ben], [ben, ann]]) {
      await person.do((name) => { // most participants have no tile
        const { id } = window.sotto.roster.find((p) => p.name === name)
        if (window.sotto.state.pinned !== id) window.sotto.pin(id)
      }, other.name)
      await person.seesAndHears([other])
      const { mode, members, alarms } = await person.encryption()
      assert.deepEqual([mode, members.length, alarms], ['encrypted', maxParticipants, []])
    }
  }
  await checkMeeting()
  await command('leave 0')
  await command('grow 1')
  await checkMeeting()
  await ben.page.screenshot({ path: join(pictures, 'large-meeting.png') })
})
