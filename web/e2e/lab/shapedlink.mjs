// A participant's machine: a network namespace behind test/lab/shaper.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readlinkSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { root, until } from './index.ts'

/** The address of the test's own namespace, as scripts/isolate/run.sh creates it. */
export const serverAddress = '198.18.0.1'

export async function startShapedLink() {
  const dir = mkdtempSync(join(tmpdir(), 'sotto-link-'))
  execFileSync('go', ['build', '-o', dir, './test/lab/shaper'], { cwd: root, stdio: 'inherit' })
  const holder = spawn('unshare', ['--net', 'cat'])
  const namespace = `/proc/${holder.pid}/ns/net`
  await until('the namespace', () => readlinkSync(namespace) !== readlinkSync('/proc/self/ns/net'))
  const shaper = spawn(join(dir, 'shaper'), ['near0', 'eth0'], { stdio: ['pipe', 'pipe', 'inherit'] })
  const responses = createInterface({ input: shaper.stdout })[Symbol.asyncIterator]()
  const request = async (profiles) => {
    shaper.stdin.write(`${JSON.stringify(profiles)}\n`)
    return JSON.parse((await responses.next()).value)
  }
  const runInside = (script) => execFileSync('nsenter', [`--net=${namespace}`, 'sh', '-ec', script])
  await request({})
  // A link-local address would appear later, and Chromium aborts its requests on that change.
  execFileSync('sh', ['-ec', `ip link set eth0 netns ${holder.pid}; ip link set near0 addrgenmode none; ip link set near0 up; ip route add 198.18.16.0/20 dev near0 congctl cubic`])
  let subnet = 16
  runInside(`ip link set lo up; ip link set eth0 addrgenmode none; ip address add 198.18.${subnet}.2/24 dev eth0; ip link set eth0 up; ip route add default dev eth0`)

  return {
    /** Takes the members of accesslink.Profile, and returns the counters since the last call. */
    shape: (Down, Up = { Delay: Down.Delay }) => request({ Down, Up }),

    /** Returns a program that runs another one on the machine. */
    wrap(executable) {
      const path = join(dir, executable.replaceAll('/', '-'))
      writeFileSync(path, `#!/bin/sh\nexec nsenter --net=${namespace} ${executable} "$@"\n`, { mode: 0o755 })
      return path
    },

    /** Passes a port of this loopback on to the machine's, beside the link, and returns it. */
    async forwardPort() {
      const server = createServer((socket) => {
        const relay = spawn('nsenter', [`--net=${namespace}`, 'bash', '-c', `exec 3<>/dev/tcp/127.0.0.1/${port}; cat <&3 & cat >&3`], { stdio: ['pipe', 'pipe', 'ignore'] })
        socket.on('error', () => {}).pipe(relay.stdin.on('error', () => {}))
        relay.stdout.pipe(socket)
      }).listen(0, '127.0.0.1').unref()
      await once(server, 'listening')
      const { port } = server.address()
      return port
    },

    /** Gives the machine a new address, and removes the old one. */
    changeAddress() {
      runInside(`ip address add 198.18.${subnet + 1}.2/24 dev eth0; ip address del 198.18.${subnet++}.2/24 dev eth0`)
    },

    /** Starts a TCP download, and returns the function that stops it. */
    async startDownload() {
      const block = Buffer.alloc(1 << 16)
      const server = createServer((socket) => {
        const fill = () => { while (socket.write(block)); }
        socket.on('error', () => {}).on('drain', fill)
        server.once('stop', () => socket.resetAndDestroy())
        fill()
      }).listen(0, serverAddress)
      await once(server, 'listening')
      const client = spawn('nsenter', [`--net=${namespace}`, 'bash', '-c', `exec cat < /dev/tcp/${serverAddress}/${server.address().port}`], { stdio: 'ignore' })
      return () => {
        client.kill()
        server.close().emit('stop')
      }
    },

    async close() {
      for (const child of [shaper, holder]) child.stdin.end()
      await once(shaper, 'exit')
      rmSync(dir, { recursive: true })
    },
  }
}
