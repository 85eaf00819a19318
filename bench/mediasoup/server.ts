// A signaling server for mediasoup, which `sotto bench sfu --target mediasoup` starts. It speaks the
// HTTP protocol of bench/peer, on loopback only. It prints its workers' process IDs and then its URL.
// With --tcp, media travels over ICE-TCP.
// With --check, it only starts the workers and prints mediasoup's version.

import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { parseArgs } from 'node:util'
import { createWorker, version, workerBin } from 'mediasoup'
import { type Host, Room } from './room.ts'

const socketBufferSize = 4 << 20 // as in Sotto

const { values: flags } = parseArgs({
  options: { media: { type: 'string', default: '127.0.0.1' }, workers: { type: 'string', default: '1' }, check: { type: 'boolean' }, tcp: { type: 'boolean' } },
})

function exitWithError(message: string): never {
  console.error(message)
  process.exit(1)
}

async function startHost(): Promise<Host> {
  const worker = await createWorker().catch((error: unknown) =>
    exitWithError(`cannot start the worker ${workerBin} (${error}): run scripts/deps.sh compare, or set MEDIASOUP_WORKER_BIN to a worker of mediasoup ${version}`),
  )
  worker.on('died', (error) => exitWithError(`a worker died: ${error.message}`))
  const webRtcServer = await worker.createWebRtcServer({
    listenInfos: [{ protocol: flags.tcp ? 'tcp' : 'udp', ip: flags.media, sendBufferSize: socketBufferSize, recvBufferSize: socketBufferSize }],
  })
  return { worker, webRtcServer }
}

const hosts = await Promise.all(Array.from({ length: Number(flags.workers) }, startHost))
const rooms = new Map<string, Promise<Room>>()

/** Returns a room. New rooms go to the workers in turn. */
function findRoom(name: string): Promise<Room> {
  const host = hosts[rooms.size % hosts.length] ?? exitWithError('--workers must be at least 1')
  const room = rooms.get(name) ?? Room.open(host)
  rooms.set(name, room)
  return room
}

async function serveRequest(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const url = new URL(request.url ?? '', 'http://localhost')
  const [, name, action] = /^\/rooms\/(\d+)\/(publish|receive|answer)$/.exec(url.pathname) ?? []
  const participant = url.searchParams.get('id')
  if (request.method !== 'POST' || !name || !participant) throw new Error('want POST /rooms/NUMBER/{publish,receive,answer}?id=NAME')
  const room = await findRoom(name)
  if (action === 'publish') {
    response.end(await room.publishTracks(participant, await text(request)))
  } else if (action === 'receive') {
    response.setHeader('Location', `/rooms/${name}/answer${url.search}`).end(await room.offerTracks(participant))
  } else {
    await room.acceptAnswer(participant, await text(request))
    response.end()
  }
}

async function stopServer(): Promise<never> {
  await Promise.all(hosts.map(({ worker }) => new Promise<void>((resolve) => worker.once('subprocessclose', resolve).close())))
  process.exit(0)
}

if (flags.check) {
  console.log(version)
  await stopServer()
}
process.once('SIGTERM', stopServer)
const server = createServer((request, response) => {
  serveRequest(request, response).catch((error: unknown) => response.writeHead(400).end(String(error)))
})
server.keepAliveTimeout = 0 // a client does not repeat a POST that meets a closing connection
await once(server.listen(0, '127.0.0.1'), 'listening')
for (const { worker } of hosts) console.log(`worker ${worker.pid}`)
console.log(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)
