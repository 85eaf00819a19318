// MLS members for interop_test.go: one JSON request per input line, one reply per output line.
import { createInterface } from 'node:readline'
import { loadMls } from '../../../web/src/lib/e2ee/tsmls.ts'

const mls = await loadMls()
const members = new Map()
const decode = (text) => new Uint8Array(Buffer.from(text ?? '', 'base64'))
const encode = (bytes) => bytes && Buffer.from(bytes).toString('base64')

async function enter(member, epoch) {
  member.epoch?.erase()
  member.epoch = epoch
  const secret = await epoch.exportSecret('interop', new TextEncoder().encode('context'), 32)
  return { leaf: epoch.ownLeaf, authenticator: encode(epoch.authenticator), secret: encode(secret) }
}

const operations = {
  async apply(member, { name }) {
    member.applicant = await mls.newApplicant(async () => new TextEncoder().encode(name))
    return { message: encode(member.applicant.keyPackage) }
  },
  create: async (member, { message }) => enter(member, await member.applicant.createGroup(decode(message))),
  join: async (member, { message }) => enter(member, await member.applicant.join(decode(message))),
  async commit(member, { remove, add }) {
    for (const keyPackage of add ?? []) await mls.inspect(decode(keyPackage))
    member.pending = await member.epoch.commit(remove ?? [], (add ?? []).map(decode))
    return { message: encode(member.pending.commit), welcome: encode(member.pending.welcome) }
  },
  async receive(member, { message }) {
    const { pending } = member
    member.pending = null
    if (pending && encode(pending.commit) === message) return enter(member, pending.next)
    pending?.next.erase()
    return enter(member, await member.epoch.process(decode(message)))
  },
}

for await (const line of createInterface({ input: process.stdin })) {
  const request = JSON.parse(line)
  if (!members.has(request.name)) members.set(request.name, {})
  const reply = await operations[request.op](members.get(request.name), request).catch((e) => ({ error: e.stack }))
  console.log(JSON.stringify(reply))
}
