// The lab of the browser tests: the server as a child process, browsers with made-up devices, and waiting.
//
//     const server = new Server('[media]\nshards = 1\n')
//     await server.start()
//     const { room } = await server.ctlJson<{ room: string }>('conferences', 'open')
//     const ann = await (await chromium()).person('Ann', link(server, room, 'Ann'), { tone: 440, hue: 200 })
//     await server.stop()
//
// A test fails if a process of the lab prints a panic or a race report, or if the server exits badly.
export { chromium, chromiumFlags, firefox } from './browsers.ts';
export type { ChromiumBrowser, PersonOptions } from './browsers.ts';
export { madeUp } from './page.mjs';
export { binary, pictures, root } from './paths.ts';
export { link, Person, sameSecurityCode } from './person.ts';
export { spawnWatched } from './process.ts';
export { requestJson, Server } from './server.ts';
export { patience, pausesOf, pauseWithin, until } from './wait.ts';
