// Runs the manual's examples as they are written.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from './index.ts'

/** Returns the first code block of a Markdown file that is in a language and contains a text. */
export function readExample(file, language, text = '') {
  const blocks = readFileSync(join(root, file), 'utf8').matchAll(new RegExp(`^\`\`\`${language}\\n([^]*?)^\`\`\``, 'gm'))
  const example = Array.from(blocks, ([, code]) => code).find((code) => code.includes(text))
  assert.ok(example, `${file} has no such example`)
  return example
}

/** Returns a list that grows by every WebSocket message and request body that a Playwright page sends. */
export function recordSent(page) {
  const sent = []
  page.on('websocket', (socket) => socket.on('framesent', ({ payload }) => sent.push(String(payload))))
  page.on('request', (request) => sent.push(request.postData() ?? ''))
  return sent
}
