// Serves the test pages through Vite, and signs a join token for any caller.
import { createServer } from 'node:http'
import { Application } from '@sotto-edge/sdk/server'
import * as vite from 'vite'

const { SOTTO_URL: server = 'https://localhost:8443', SOTTO_API_KEY: apiKey = '', PORT: port = '5180' } = process.env
const application = new Application({ server, apiKey })
const { room } = await application.createRoom({ roomName: 'example', encryption: 'required' })
const pages = await vite.createServer({ server: { middlewareMode: true } })

createServer(async (request, response) => {
  try {
    const { pathname, searchParams } = new URL(request.url ?? '/', 'http://localhost')
    if (pathname === '/meeting') response.end(JSON.stringify({ server, room }))
    else if (pathname === '/token') response.end(await application.signToken({ room, name: searchParams.get('name') ?? 'Guest' }))
    else pages.middlewares(request, response)
  } catch (error) {
    response.writeHead(400, { 'content-type': 'text/plain' }).end(String(error))
  }
}).listen(Number(port), '127.0.0.1', () => console.log(`Open http://localhost:${port}/, /room.html or /react.html`))
