// A softphone for the browser tests.
import { spawn } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createConnection } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export const phoneTone = 440
const controlPort = 4444

/** Runs baresip until the test ends. It plays a tone in any call. The phone `desk` has a keypad. */
export function startPhone(t, account, ...args) {
  const dir = mkdtempSync(join(tmpdir(), 'sotto-phone-'))
  writeFileSync(join(dir, 'accounts'), `${account}\n`)
  writeFileSync(join(dir, 'config'), [
    'sip_listen 198.18.0.1:0', 'net_interface 198.18.0.1', 'dns_server 127.0.0.1:9', `audio_source ausine,${phoneTone}`, 'audio_player aubridge,nil',
    'audio_alert aubridge,alert', 'ausrc_srate 48000', 'ausrc_channels 2', 'module_path /usr/lib/baresip/modules',
    'module g711.so', 'module srtp.so', 'module ausine.so', 'module aubridge.so', 'module_app account.so', 'module_app menu.so',
    ...(account.startsWith('<sip:desk@') ? [`ctrl_tcp_listen 127.0.0.1:${controlPort}`, 'module_app ctrl_tcp.so'] : []), '',
  ].join('\n'))
  const phone = spawn('baresip', ['-f', dir, '-4', ...args], { stdio: 'ignore' })
  t.after(() => {
    phone.kill('SIGKILL')
    rmSync(dir, { recursive: true })
  })
}

export function pressKey(t, key) {
  const command = JSON.stringify({ command: 'sndcode', params: key })
  const socket = createConnection(controlPort, '127.0.0.1').on('error', (e) => t.diagnostic(`keypad: ${e.message}`))
  socket.write(`${command.length}:${command},`)
  t.after(() => socket.destroy())
}

/** Calls a meeting without an account, which takes TLS and SRTP. */
export const dialIn = (t, code, address = 'sip:+14155550123@198.18.0.1') =>
  startPhone(t, `<${address}>;regint=0;mediaenc=srtp-mand`, '-e', `/dial sip:${code.replaceAll('-', '')}@198.18.0.1;transport=tls`)
