// The web clients of earlier releases, from the repository's history.
import { execFileSync } from 'node:child_process'
import { extname } from 'node:path'
import { root } from './index.ts'

export const readReleased = (release, path) => execFileSync('git', ['show', `${release}:web/dist${path}`], { cwd: root, maxBuffer: 1 << 26 })

/** Replaces the web client by a released one in the page's profile. */
export async function serveReleasedClient(page, release) {
  const types = { '.js': 'text/javascript', '.css': 'text/css', '.svg': 'image/svg+xml', '.html': 'text/html' }
  await page.context().route(({ pathname }) => /^\/($|m\/|messages|assets\/)/.test(pathname), (route) => {
    const { pathname } = new URL(route.request().url())
    const path = pathname.startsWith('/assets/') ? pathname : '/index.html'
    return route.fulfill({ body: readReleased(release, path), contentType: types[extname(path)] })
  })
  // Chromium treats a page that the test serves as a public site, which needs permission to reach localhost.
  await page.context().grantPermissions(['local-network-access'])
}
