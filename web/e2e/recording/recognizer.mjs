// Speech from espeak-ng, and pocketsphinx behind the transcription API.
import { execFile, execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { root } from '../lab/index.ts'

export const sentence = 'review the budget on monday'
const model = join(root, 'test/lab/speechtest/model')
let requests = 0

/** Writes a WAV file with the sentence and a pause, and returns its path. */
export function writeSpeech(directory) {
  const file = join(directory, 'microphone.wav')
  const input = execFileSync('espeak-ng', ['-v', 'en-us', '-s', '140', '--stdout', sentence])
  execFileSync('ffmpeg', ['-v', 'error', '-i', '-', '-af', 'apad=pad_dur=2', '-ar', '48000', file], { input })
  return file
}

async function transcribeRequest(request, directory) {
  const form = await new Response(await buffer(request), { headers: request.headers }).formData()
  const file = join(directory, `${++requests}.wav`)
  writeFileSync(file, Buffer.from(await form.get('file').arrayBuffer()))
  const { stdout } = await promisify(execFile)('pocketsphinx_continuous', ['-infile', file, '-jsgf', 'grammar', '-dict', 'dictionary', '-dither', 'yes', '-logfn', '/dev/null'], { cwd: model })
  return stdout
}

/** Returns the HTTP server with its `url`. It answers 503 while `failing` is set. */
export async function startRecognizer(directory, address) {
  const server = createServer((request, response) => {
    if (server.failing) response.writeHead(503).end()
    else transcribeRequest(request, directory).then((text) => response.end(JSON.stringify({ text })), () => response.writeHead(500).end())
  })
  await once(server.listen(0, address), 'listening')
  return Object.assign(server, { url: `http://${address}:${server.address().port}` })
}
