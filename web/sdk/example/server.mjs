// The example's back end. It serves the two pages and issues a join token to any caller; a real
// back end authenticates the caller first.
//
//     SOTTO_OWNER_TOKEN=… NODE_EXTRA_CA_CERTS=DATA/tls/cert.pem node server.mjs
//
// Use the owner token that `sotto serve` prints, and add http://localhost:5180 to
// `server.embedders` in the server's configuration.
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'

const { SOTTO_URL: sotto = 'https://localhost:8443', SOTTO_OWNER_TOKEN: owner = '', PORT: port = '5180' } = process.env
const pages = { '/': ['index.html', 'text/html'], '/room': ['room.html', 'text/html'], '/tiles.js': ['tiles.js', 'text/javascript'], '/room.js': ['room.js', 'text/javascript'] }

async function ask(path, body, bearer = '') {
  const response = await fetch(sotto + path, {
    method: 'POST', body: JSON.stringify(body), headers: { 'content-type': 'application/json', ...(bearer && { authorization: `Bearer ${bearer}` }) },
  })
  const answer = await response.json()
  if (!response.ok) throw new Error(`${path}: ${answer.error.message}`)
  return answer
}

const { room, hostToken, url } = await ask('/api/v1/meetings', {}, owner)

createServer(async (request, response) => {
  const { pathname, searchParams } = new URL(request.url, 'http://localhost')
  const say = (status, type, text) => response.writeHead(status, { 'content-type': `${type}; charset=utf-8`, 'cache-control': 'no-store' }).end(text)
  try {
    if (pathname === '/meeting') return say(200, 'application/json', JSON.stringify({ server: sotto, room }))
    // The token contains the name, so the client cannot choose a different one.
    if (pathname === '/token') return say(200, 'text/plain', (await ask(`/api/v1/meetings/${room}/token`, { name: searchParams.get('name') ?? 'Guest', hostToken, role: 'participant' })).token)
    const [file, type] = pages[pathname] ?? []
    if (file) say(200, type, readFileSync(new URL(file, import.meta.url)))
    else say(404, 'text/plain', 'not found')
  } catch (e) {
    say(502, 'text/plain', String(e))
  }
}).listen(Number(port), '127.0.0.1', () => console.log(`http://localhost:${port} and http://localhost:${port}/room; by link: ${url}`))
