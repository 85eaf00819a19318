// A Postfix instance of the test's own, as test/lab/smtptest/postfix.sh describes it.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { root, until } from '../lab/index.ts'

const decodeQuotedPrintable = (text) => decodeURIComponent(text.replaceAll('=\n', '').replaceAll('%', '%25').replaceAll('=', '%'))

/** Returns the source of a message, and its text parts by subtype. */
function parseMessage(source) {
  const parts = [...source.matchAll(/^Content-Type: text\/(\w+).*\n\n([^]*?)\n--\w/gm)]
  return { source, ...Object.fromEntries(parts.map(([, subtype, body]) => [subtype, decodeQuotedPrintable(body)])) }
}

export class Postfix {
  port = 2587
  password = 'smtp secret'

  async start() {
    this.dir = mkdtempSync(join(tmpdir(), 'sotto-postfix-'))
    const args = [join(root, 'test/lab/smtptest/postfix.sh'), this.dir, `127.0.0.1:${this.port}`, '127.0.0.1:2465']
    this.child = spawn('sh', args, { stdio: ['ignore', 'ignore', 'inherit'], detached: true })
    this.exited = once(this.child, 'exit')
    await until('Postfix runs', async () => readFileSync(join(this.dir, 'log'), 'utf8').includes('daemon started'))
    this.roots = readFileSync(join(this.dir, 'ca.pem'), 'utf8')
  }

  /** Waits for a message to an address whose plain text contains a text, and removes it. */
  take(to, text) {
    const mailbox = join(this.dir, 'mail/new')
    return until(`mail to ${to} with ${text}`, () => {
      for (const name of readdirSync(mailbox)) {
        const message = parseMessage(readFileSync(join(mailbox, name), 'utf8'))
        if (!message.source.includes(`Delivered-To: ${to}\n`) || !message.plain.includes(text)) continue
        rmSync(join(mailbox, name))
        return { ...message, link: /^https:\S+/m.exec(message.plain)?.[0] }
      }
      return undefined
    })
  }

  async stop() {
    this.child.kill('SIGTERM')
    await this.exited
    rmSync(this.dir, { recursive: true, maxRetries: 3 })
  }
}
