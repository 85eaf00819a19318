// Chromium, Firefox and the Go example bot in one meeting that requires end-to-end encryption.
// The bot mirrors a browser's media, so a frame that the other browser plays was decrypted and encrypted again by the Go client.
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { chromium, firefox, link, Server, until } from '../../lab/index.ts'
import { buildProgram } from '../../lab/programs.mjs'
import { selected } from '../../suites.mjs'

const server = new Server()
const [binary, audio] = [join(server.data, 'examplebot'), join(server.data, 'tone.ogg')]
const botTone = 1175
const small = { width: 320, height: 180 }
const timeout = 240_000
let cr
let ff

before(async () => {
  buildProgram('./cmd/examplebot', binary)
  execFileSync('ffmpeg', ['-v', 'error', '-f', 'lavfi', '-i', `sine=${botTone}:d=4`, '-c:a', 'libopus', audio])
  await server.start()
  ;[cr, ff] = await Promise.all([chromium(), firefox()])
}, { timeout })

after(async () => {
  await Promise.all([cr?.close(), ff?.close()])
  await server.stop()
})

function startBot(url, codec) {
  const child = spawn(binary, ['-audio', audio, '-codec', codec, url], {
    env: { ...process.env, SSL_CERT_FILE: join(server.data, 'tls/cert.pem') }, stdio: ['ignore', 'pipe', 'inherit'],
  })
  const exited = once(child, 'exit')
  const bot = { output: '', stop: () => child.kill() && exited }
  child.stdout.on('data', (chunk) => { bot.output += chunk })
  return bot
}

async function requiredMeeting(codec) {
  const host = await cr.person('Ann', `${server.url}/?lang=en&codec=${codec}`, { tone: 523, hue: 200, ...small })
  await host.page.fill('#name', 'Ann')
  await host.page.click('[data-action=new]')
  await until('the preview', async () => (await host.state()).screen === 'preview')
  const room = new URL(host.page.url()).pathname.split('/').pop()
  await host.page.goto(link(server, room, 'Ann', `&codec=${codec}`))
  await host.page.click('[data-action=encryption]')
  await host.page.selectOption('#encryption-policy', 'required')
  await host.page.click('[data-action=apply-policy]')
  await until('encryption is required', async () => (await host.encryption()).pin === 'required')
  await host.page.keyboard.press('Escape')
  return { host, room }
}

// Firefox has no H.264 codec without a download, so a second Chromium page takes its place.
for (const codec of selected('e2ee') ? ['vp8', 'vp9', 'av1', 'h264'] : ['vp8']) {
  test(`browsers and the Go client share keys, chat, audio and ${codec} video`, { timeout }, async (t) => {
    const { host: ann, room } = await requiredMeeting(codec)
    t.after(() => ann.close())
    await ann.do(() => window.sotto.chat('before the others'))
    const bot = startBot(`${server.url}/m/${room}#e2ee=required`, codec)
    t.after(bot.stop)
    const ben = await (codec === 'h264' ? cr : ff).person('Ben', link(server, room, 'Ben', `&codec=${codec}#e2ee=required`), { tone: 784, hue: 30, ...small })
    t.after(() => ben.close())

    await until('all three show one security code', async () => {
      const [a, b] = await Promise.all([ann.encryption(), ben.encryption()])
      assert.deepEqual([a.mode, b.mode, b.code], ['encrypted', 'encrypted', a.code])
      assert.equal(bot.output.trim().split('\n').at(-1), `encrypted, 3 members, security code ${a.code}`)
      return true
    })
    for (const p of [ann, ben]) await until(`${p.name} hears the bot's file`, async () => Math.abs((await p.tones()).Bot - botTone) <= 12)

    for (const [speaker, listener] of [[ann, ben], [ben, ann]]) {
      await speaker.do(() => window.sotto.chat('mirror'))
      await until(`${listener.name} reads the answer`, async () => (await listener.state()).chat.includes(`Bot: ${speaker.name} said: mirror`))
      const mirror = { name: 'Bot', tone: speaker.tone }
      await listener.seesAndHears([speaker, mirror])
      const { frames } = (await listener.received())['Bot camera']
      await until('the mirrored video goes on', async () => (await listener.received())['Bot camera'].frames > frames + 15)
      assert.equal((await listener.received())['Bot camera'].codec, codec)
    }
    assert.equal((await ben.state()).chat[0], 'Ann: before the others')
    for (const p of [ann, ben]) assert.deepEqual((await p.encryption()).alarms, [])
    assert.doesNotMatch(bot.output, /alarm|fallback/)
  })
}
