// Row C12: the packed SDK in an empty project, in meetings with the web client and the Go client.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { after, before, test } from 'node:test'
import { promisify } from 'node:util'
import { chromium, pictures, root, Server, until } from '../lab/index.ts'
import { Device } from '../messaging/messaging.mjs'
import { Project } from './sdkproject.mjs'

const site = 'http://localhost:5181'
const options = { timeout: 300_000 }
const server = new Server(`[server]\nembedders = ["${site}"]\n`)
const webhookSecret = `whsec_${randomBytes(32).toString('base64')}`
const webhooks = []
let project
let backEnd // the package's server entry
let application
let room
let browser
let ann // the SDK; publishes
let ben // the SDK; receives
let cleo // the web client

const pages = createServer(async (request, response) => {
  const { pathname, searchParams } = new URL(request.url, site)
  if (pathname === '/webhook') return response.end(String(webhooks.push([request.headers, await buffer(request)])))
  if (pathname === '/meeting') return response.end(JSON.stringify({ server: server.url }))
  if (pathname === '/token') return response.end(await application.signToken({ room, name: searchParams.get('name'), subject: '17' }))
  const file = join(project.dir, 'dist', pathname)
  response.setHeader('content-type', file.endsWith('.js') ? 'text/javascript' : 'text/html').end(existsSync(file) ? readFileSync(file) : '')
})

before(async () => {
  const secrets = join(server.data, 'webhook-secrets')
  writeFileSync(secrets, webhookSecret, { mode: 0o600 })
  appendFileSync(server.config, `[[webhooks.endpoints]]\nname = "site"\nurl = "http://127.0.0.1:5181/webhook"\nsecrets_file = "${secrets}"\n`)
  pages.listen(5181, '127.0.0.1')
  await server.start()
  project = await Project.install(server)
  project.write('backend.js', 'export * from "@sotto-edge/sdk/server"')
  backEnd = await import(join(project.dir, 'backend.js'))
  process.env.NODE_TLS_REJECT_UNAUTHORIZED = '0'
  application = new backEnd.Application({ server: server.url, apiKey: project.env.SOTTO_API_KEY })
  ;({ room } = await application.createRoom({ roomName: '診察 17', encryption: 'required' }))
  browser = await chromium({ devices: 1, more: ['--use-fake-device-for-media-stream=fps=4'] })
}, options)

after(async () => {
  await browser?.close()
  pages.close()
  await project?.remove()
  await server.stop()
})

const runNode = (...args) => project.run(process.execPath, ...args)
const runCtl = (...args) => project.run(server.binary, 'ctl', '-data', server.data, ...args)
const open = (name, url) => browser.person(name, url, { viewport: { width: 900, height: 700 } })

/** Runs in the page that esbuild has bundled. */
async function joinInPage(given) {
  window.meeting = new window.sdk.Meeting({ token: async () => (await fetch(`/token?name=${given.name}`)).text(), data: true, ...given })
  window.findId = (name) => window.meeting.people.findLast((p) => p.name === name).id
  window.received = []
  for (const topic of ['note', 'echoed']) window.meeting.data.on(topic, ({ from, text }) => window.received.push([from, text]))
  window.paint = (draw, signal) => {
    const context = Object.assign(document.createElement('canvas'), { width: 160, height: 90 }).getContext('2d')
    const timer = setInterval(() => draw(context), 200)
    signal?.addEventListener('abort', () => clearInterval(timer))
    return context.canvas.captureStream().getTracks()[0]
  }
  await window.meeting.join()
}

async function joinWithSdk(name, more = {}) {
  const person = await open(name, `${site}/plain.html`)
  await person.do(joinInPage, { server: server.url, name, ...more })
  return person
}

/** Waits until the web client shows Ann's camera (`person`) or `screen` in a color, given as one bit each of red, green and blue. */
const awaitColor = (kind, color) => until(`Ann's ${kind} has the color ${color}`, async () => {
  assert.equal(await cleo.do(([id, kind]) => {
    const context = new OffscreenCanvas(1, 1).getContext('2d')
    context.drawImage(document.querySelector(`.tile.live[data-participant="${id}"][data-kind=${kind}] video`), 0, 0, 1, 1)
    return [...context.getImageData(0, 0, 1, 1).data].slice(0, 3).map((value) => value >> 7).join('')
  }, [await ann.do(() => window.meeting.me), kind]), color)
  return true
})

const measureAnn = (person, source) => person.do((source) => window.meeting.tracks.measure(window.findId('Ann'), source), source)

/** Has Ann send until a receiver has the text from a sender, because a message can precede the receiver's keys or channel. */
const awaitMessage = (topic, text, receiver, sender, lossy = false) => until(`${receiver.name} receives "${text}"`, async () => {
  await ann.do(([topic, text, lossy]) => window.meeting.data.send(topic, text, { lossy }), [topic, text, lossy])
  return receiver.do(([sender, text]) => window.received.some((m) => m[0] === window.findId(sender) && m[1] === text), [sender, text])
})

test('the package type-checks under nodenext, and loads in Node.js', options, async () => {
  await runNode('node_modules/typescript/bin/tsc', '--noEmit', '--strict', '--module', 'nodenext', '--skipLibCheck', 'false', '--lib', 'es2023',
    '--types', 'node', '--jsx', 'react-jsx', '--checkJs', 'react.tsx', 'tiles.js', 'clinic/bot.mjs', 'backend.js')
  const { stdout } = await runNode('--input-type=module', '-e', 'import { join } from "@sotto-edge/sdk"; console.log(typeof join)')
  assert.equal(stdout, 'function\n')
})

test('Vite and esbuild bundle it without a warning', options, async () => {
  project.write('plain.js', 'import * as sdk from "@sotto-edge/sdk"; window.sdk = sdk')
  project.write('build.js', `
    await (await import('vite')).build({ logLevel: 'warn', build: { rollupOptions: { input: ['index.html', 'react.html'], checks: { bundlerTimings: false } } } })
    await (await import('esbuild')).build({ entryPoints: ['plain.js'], bundle: true, outdir: 'dist' })`)
  assert.deepEqual({ ...await runNode('build.js') }, { stdout: '', stderr: '' })
  project.write('dist/plain.html', '<!doctype html><body><script src="/plain.js"></script>')
})

test('the built page and React component hold an encrypted meeting (C12)', options, async (t) => {
  const [dan, eve] = [await open('Dan', `${site}/react.html?name=Dan`), await open('Eve', `${site}/index.html`)]
  ann = await joinWithSdk('Ann', { autoSubscribe: false })
  t.after(() => Promise.all([dan, eve].map(async ({ page, close }) => close(await page.goto('about:blank')))))
  await eve.page.fill('[name=name]', 'Eve')
  await eve.page.click('#join button')
  for (const [viewer, name] of [[dan, 'Eve'], [eve, 'Dan']]) {
    await until(`${viewer.name} sees ${name}`, () => viewer.page.locator('figure', { hasText: name }).locator('video').evaluate((video) => video.videoWidth > 0))
  }
  await until('Dan shows Ann\'s security code and message', async () => {
    const { mode, code } = await ann.do(() => window.meeting.data.send('wave', '').then(() => window.meeting.encryption))
    return mode === 'encrypted' && new RegExp(`Security code: ${code}WaveAnn waves`).test(await dan.page.textContent('main'))
  })
})

test('the server entry finds its room by name, and verifies webhooks', options, async () => {
  assert.equal((await application.createRoom({ roomName: '診察 17', encryption: 'required' })).room, room)
  await assert.rejects(application.createRoom({ roomName: '診察 17' }), { code: 'conflict' })
  const [headers, body] = await until('a webhook', () => webhooks.find(([, text]) => text.includes('participant.joined')))
  const { data } = await backEnd.verifyWebhook(webhookSecret, headers, body)
  assert.deepEqual([data.room, data.participant.subject], [room, '17'])
})

test('the web client shows an application\'s tracks and its processor\'s output', options, async () => {
  cleo = await open('Cleo', `${server.url}/m/${room}#token=${await application.signToken({ room, name: 'Cleo', permissions: { subscribe: true }, lifetimeSeconds: 3600 })}`)
  await cleo.page.click('[data-action=join]')
  await ann.do(async () => {
    const audio = new AudioContext()
    const oscillator = audio.createOscillator()
    oscillator.start()
    window.tone = oscillator.connect(audio.createMediaStreamDestination()).stream.getTracks()[0]
    window.colors = { camera: 'red', screen: 'blue' }
    await window.meeting.tracks.publish('microphone', window.tone)
    for (const source of ['camera', 'screen', 'screen']) { // the last replaces a published track
      await window.meeting.tracks.publish(source, window.paint((context) => Object.assign(context, { fillStyle: window.colors[source] }).fillRect(0, 0, 160, 90)))
    }
  })
  await awaitColor('person', '100')
  await awaitColor('screen', '001')
  await ann.do(() => window.meeting.tracks.setProcessor('camera', async (input, signal) => {
    const video = Object.assign(document.createElement('video'), { srcObject: new MediaStream([input]), muted: true })
    await video.play()
    window.processorSignal = signal
    return window.paint((context) => Object.assign(context, { filter: 'invert(1)' }).drawImage(video, 0, 0), signal)
  }))
  await awaitColor('person', '011')
  await cleo.page.waitForSelector('.lock[data-protection=encrypted]')
  await cleo.page.screenshot({ path: join(pictures, 'sdk-tracks.png') })
})

test('each track has its subscription, volume and statistics', options, async () => {
  ben = await joinWithSdk('Ben', { autoSubscribe: false })
  await awaitMessage('note', 'ready', ben, 'Ann')
  assert.equal(await measureAnn(ben, 'microphone'), null)
  const subscribe = (on) => ben.do((on) => window.meeting.tracks.setSubscribed(window.findId('Ann'), 'microphone', on), on)
  await ben.do(() => window.meeting.tracks.setVolume(window.findId('Ann'), 'microphone', 0.25))
  await subscribe(true)
  await until('Ben hears Ann', async () => (await measureAnn(ben, 'microphone')).audioLevel > 0.05)
  await subscribe(false)
  await until('the server stops sending', async () => await measureAnn(ben, 'microphone') === null)
  await subscribe(true)
  await until('the volume is kept', () => ben.do(() => document.querySelector('audio').volume === 0.25))
  await until('Ann measures her camera', async () => {
    const { codec, width, bitrate, framesPerSecond } = await measureAnn(ann, 'camera')
    return codec === 'vp8' && width === 160 && bitrate > 0 && framesPerSecond > 0
  })
})

test('browsers exchange requests and files, and messages with the Go client', options, async () => {
  const bot = join(project.dir, 'examplebot')
  await promisify(execFile)('go', ['build', '-buildvcs=false', '-o', bot, './cmd/examplebot'], { cwd: root })
  project.env.SSL_CERT_FILE = project.env.NODE_EXTRA_CA_CERTS
  await project.start('encrypted', bot, `${server.url}/m/${room}#token=${await application.signToken({ room })}`)
  await awaitMessage('echo', 'こんにちは', ann, 'Bot')
  await awaitMessage('echo', 'lossy', ann, 'Bot', true)
  await ben.do(() => {
    const file = new Promise((resolve) => window.meeting.data.onStream('file', async ({ name, body }) => resolve(`${name} ${(await new Response(body).blob()).size}`)))
    window.meeting.data.onRequest('describe', () => file)
  })
  assert.equal(await ann.do(async () => {
    await window.meeting.data.sendStream('file', new File([new Uint8Array(1e6)], 'scan.bin'))
    return window.meeting.data.request(window.findId('Ben'), 'describe', '', { timeoutMs: 60_000 })
  }), 'scan.bin 1000000')
  assert.deepEqual(await ben.do(() => window.received.filter(([, text]) => text !== 'ready')), [], 'Ben got the messages for Ann')
})

test('a new member gets a greeting, and its flushed data outlasts its leaving', options, async (t) => {
  await ann.do(() => {
    const { meeting } = window
    const stop = meeting.on('keyHolder', ({ participant }) => {
      stop()
      void meeting.data.send('note', 'to all')
      void meeting.data.send('note', 'to one', { to: participant })
    })
    window.streams = []
    meeting.data.onStream('scan', ({ body }) => {
      let size = 0
      const counter = new WritableStream({ write(chunk) { size += chunk.length } })
      window.streams.push(body.pipeTo(counter).then(() => size, (e) => e.message))
    })
  })
  const gil = await joinWithSdk('Gil', { autoSubscribe: false })
  t.after(() => gil.close())
  await until('Gil is greeted', () => gil.do(() => window.received.map(([, text]) => text).join() === 'to all,to one'))
  await gil.do(async () => {
    void window.meeting.data.sendStream('scan', new ReadableStream()) // never ends
    await window.meeting.data.sendStream('scan', new Blob([new Uint8Array(1e6)]))
    await window.meeting.data.flush()
    window.meeting.leave()
  })
  await until('Ann has both streams', () => ann.do(() => window.streams.length === 2))
  const [unfinished, flushed] = await ann.do(() => Promise.all(window.streams))
  assert.match(unfinished, /the sender has left/)
  assert.equal(flushed, 1e6)
})

test('a disabled track is muted', options, async () => {
  assert.equal(await ann.do(async () => {
    window.tone.enabled = false
    await window.meeting.tracks.publish('microphone', window.tone)
    return window.meeting.own.microphone.on
  }), false)
  for (const enabled of [false, true, false, true]) {
    await ann.do((enabled) => { window.tone.enabled = enabled }, enabled)
    await until(`Ann is audible: ${enabled}`, async () => ((await measureAnn(ben, 'microphone'))?.audioLevel > 0.05) === enabled)
  }
})

test('tracks, the processor and data outlast a takeover and a rejoin', options, async () => {
  await runCtl('node', 'upgrade')
  await ann.do(() => { window.colors.camera = 'lime' })
  await awaitColor('person', '101')
  await awaitMessage('echo', 'taken over', ann, 'Bot')
  assert.equal(await ann.do(() => window.meeting.stats.rejoins), 0)

  server.child.kill('SIGTERM')
  await server.gone
  await server.start()
  await until('Ann has rejoined', () => ann.do(() => window.meeting.stats.rejoins > 0))
  await awaitColor('person', '101')
  await awaitColor('screen', '001')
  await awaitMessage('note', 'rejoined', ben, 'Ann')
  for (const person of [ann, ben]) assert.deepEqual(await person.do(() => window.meeting.encryption.alarms), [])
})

test('a stopped track and a failed processor turn their sources off', options, async (t) => {
  t.after(() => Promise.all([ann, ben, cleo].map((person) => person.close())))
  assert.deepEqual(await ann.do(async () => {
    window.tone.stop()
    await window.meeting.tracks.setProcessor('camera', () => Promise.reject(new Error('no model')))
    return [window.meeting.own.camera.on, window.meeting.own.camera.problem, window.processorSignal.aborted]
  }), [false, 'processor', true])
  await until('Cleo sees Ann muted', () => cleo.muted('Ann'))
  assert.deepEqual([await measureAnn(ann, 'microphone'), await measureAnn(ann, 'camera')], [null, null])
})

test('errors name the missing origin, permission and encryption', options, async (t) => {
  const fay = await open('Fay', 'http://127.0.0.1:5181/plain.html')
  t.after(() => fay.close())
  const given = { server: server.url, name: 'Fay', token: await application.signToken({ room, permissions: {} }) }
  await assert.rejects(fay.do(joinInPage, given), /server\.embedders lists "http:\/\/127\.0\.0\.1:5181"/)
  await fay.page.goto(`${site}/plain.html`)
  await fay.do(joinInPage, given)
  await assert.rejects(fay.do(() => window.meeting.data.send('note', '')), /does not allow data/)
  await assert.rejects(fay.do(() => window.meeting.ask('publish', { publications: [{ source: 'camera' }] })), /permission publish/)
  const plain = await application.createRoom({ encryption: 'off' })
  await fay.page.reload()
  await fay.do(joinInPage, { ...given, token: await application.signToken({ room: plain.room }) })
  await assert.rejects(fay.do(() => window.meeting.data.send('note', '')), /create the room with the encryption preferred/)
  assert.deepEqual(await fay.do(async () => {
    const { meeting } = window
    let device
    meeting.leave()
    await meeting.tracks.setProcessor('microphone', (input) => (device = input))
    await meeting.set('microphone', true)
    meeting.leave()
    return [device.readyState, meeting.own.microphone.on]
  }), ['ended', false], 'leave() keeps the device of a preview')
})

test('the example bot answers from Node.js, and a closed client lets it exit', options, async () => {
  const alice = await Device.open(browser, server, 'Alice Moreau')
  await alice.claim(server)
  const { stdout: id } = await runCtl('bots', 'create', 'Echo', '--owner', alice.email, '--key-file', 'bot.pem')
  await project.start('connected', process.execPath, 'clinic/bot.mjs', id.trim(), 'bot.pem')
  await alice.page.goto(`${server.url}/messages`)
  await alice.createGroup('Release', ['Echo'])
  await alice.composer().pressSequentially('@Ec')
  await alice.see('[role=option]', 'Echo')
  await alice.page.keyboard.press('Enter')
  await alice.composer().pressSequentially('Hello')
  await alice.page.keyboard.press('Enter')
  await alice.row('You said:')

  project.write('notify.js', `
    import { readFileSync } from 'node:fs'
    import { connectBot } from '@sotto-edge/sdk'
    const options = { server: process.env.SOTTO_URL, id: '${id.trim()}', key: readFileSync('bot.pem', 'utf8') }
    await connectBot({ ...options, server: 'https://127.0.0.1:5182' }).catch(() => {})
    const client = await connectBot(options)
    for (const n of [1, 2, 3]) await client.send(client.spaces[0], { text: 'Reminder ' + n })
    client.close()`)
  await runNode('notify.js') // exits by itself
  await alice.row('Reminder 3')

  await runCtl('bots', 'key', id.trim(), '--key-file', 'new.pem')
  assert.deepEqual(await project.children.at(-1).exited, [1, null])
})

test('a host sees who was in the waiting room first', options, async (t) => {
  const { room } = await application.createRoom({ lobby: true })
  const tokens = await Promise.all(['participant', 'host'].map((role) => application.signToken({ room, role })))
  const person = await open('Clinic', `${site}/plain.html`)
  t.after(() => person.close())
  assert.deepEqual(await person.do(async ([server, tokens]) => {
    const patient = new window.sdk.Meeting({ server, token: tokens[0], name: 'Mio' })
    const admitted = patient.join()
    await new Promise((resolve) => patient.on('lobby', resolve))
    const host = await window.sdk.join({ server, token: tokens[1], name: 'Doctor' })
    const [{ knock, name }] = host.knocks
    await host.ask('admit', { knocks: [knock] })
    await admitted
    return [name, host.knocks]
  }, [server.url, tokens]), ['Mio', []])
})

test('<sotto-room> takes its options from React, and rejoins after its back end has failed', options, async (t) => {
  project.write('framework.js', `
    import '@sotto-edge/sdk'
    import { createElement } from 'react'
    import { createRoot } from 'react-dom/client'
    window.render = (props) => createRoot(document.body).render(createElement('sotto-room', props))`)
  await runNode('-e', 'require("esbuild").buildSync({ entryPoints: ["framework.js"], bundle: true, outdir: "dist" })')
  project.write('dist/framework.html', '<!doctype html><body><script src="/framework.js"></script>')
  const person = await open('Fay', `${site}/framework.html`)
  t.after(() => person.close())
  const { room } = await application.createRoom()

  assert.equal(await person.do(async (attributes) => {
    const element = document.body.appendChild(document.createElement('sotto-room'))
    element.camera(false)
    for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value)
    await Promise.resolve()
    const { search, hash } = new URL(element.shadowRoot.querySelector('iframe').src)
    element.remove()
    return search + hash
  }, { server: server.url, room, join: 'false', encryption: 'required' }), '?camera=off#e2ee=required')

  await person.do(({ token, ...props }) => window.render({ ...props, token: () => (window.failures-- > 0 ? '' : token) }),
    { server: server.url, room, join: true, camera: 'off', microphone: false, token: await application.signToken({ room, name: 'Fay', lifetimeSeconds: 900 }) })
  const awaitJoin = (earlier) => until('Fay joins', async () => {
    const state = await person.do(() => document.querySelector('sotto-room')?.state)
    return state?.screen === 'meeting' && state.me !== earlier && state
  })
  const { me, camera, microphone } = await awaitJoin('')
  assert.deepEqual([camera, microphone], [false, false])
  await person.do(() => document.querySelector('sotto-room').microphone(true))
  await until('the microphone is on', () => person.do(() => document.querySelector('sotto-room').state.microphone))

  await person.do(() => { window.failures = 2 })
  server.child.kill('SIGTERM')
  await server.gone
  await server.start()
  await awaitJoin(me)
})
