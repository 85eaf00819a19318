// @ts-check
// An audio device for browsers, on a machine without a sound card.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { until } from './index.ts'

/**
 * The browsers that start afterwards use it.
 * @returns {Promise<{ close(): Promise<void> }>}
 */
export async function startPulseAudio() {
  const directory = mkdtempSync(join(tmpdir(), 'sotto-pulse-'))
  const socket = join(directory, 'socket')
  const modules = ['--load=module-null-sink norewinds=1', `--load=module-native-protocol-unix socket=${socket} auth-anonymous=1`]
  const child = spawn('pulseaudio', ['-n', '--exit-idle-time=-1', ...modules], { env: { ...process.env, HOME: directory, PULSE_RUNTIME_PATH: directory }, stdio: 'ignore' })
  const exited = once(child, 'exit')
  await until('PulseAudio listens', () => existsSync(socket))
  process.env['PULSE_SERVER'] = `unix:${socket}`
  return {
    async close() {
      child.kill()
      await exited
      rmSync(directory, { recursive: true })
    },
  }
}
