// @ts-check
// Turns Chromium into a browser that lacks every feature of floor/fallbacks.json.
import { readFileSync } from 'node:fs'

/** @type {{ features: string[] }[]} */
const fallbacks = JSON.parse(readFileSync(new URL('../../../floor/fallbacks.json', import.meta.url), 'utf8'))

/**
 * Removes the globals, members and events among `features`, Curve25519, and the iterator helpers.
 * @param {string[]} features
 */
function removeFeatures(features) {
  const iterator = Reflect.get(globalThis, 'Iterator').prototype
  for (const name of Object.getOwnPropertyNames(iterator)) delete iterator[name]
  for (const [name = '', member, detail] of features.map((feature) => feature.replace(/_static$/, '').split('.'))) {
    const owner = name === 'Window' ? globalThis : Reflect.get(globalThis, name)
    if (!member) Reflect.deleteProperty(globalThis, name)
    else if (member.endsWith('_event')) addEventListener(member.replace('_event', ''), (event) => event.stopImmediatePropagation(), true)
    else if (!detail) for (const holder of [owner, owner?.prototype]) delete holder?.[member === '@@asyncIterator' ? Symbol.asyncIterator : member]
  }
  Reflect.deleteProperty(navigator.mediaDevices ?? {}, 'getDisplayMedia') // the substitute of lab.mjs
  for (const method of ['generateKey', 'importKey']) {
    Reflect.set(crypto.subtle, method, new Proxy(Reflect.get(crypto.subtle, method), {
      apply: (native, subtle, args) => (args.some((arg) => /^(Ed|X)25519$/.test(arg.name ?? arg)) ? Promise.reject(new DOMException('', 'NotSupportedError')) : native.apply(subtle, args)),
    }))
  }
}

/** To be run first in a page or a worker. */
export const floorScript = `(${removeFeatures})(${JSON.stringify(fallbacks.flatMap(({ features }) => features))});`
