// Sends any plaintext, in bulk, as a device's user.
import { callApi, readSpaceId } from './spaces.mjs'

/** The device's open space needs a message with the current key, which is returned as `sample`. */
export async function connectSender(device) {
  const path = `/spaces/${readSpaceId(device)}`
  const space = await callApi(device, 'GET', path)
  const sample = (await callApi(device, 'GET', `${path}/messages`)).messages.find(({ content }) => content)
  const context = { purpose: 'message', resource: `kms://${space.domain}/resources/${space.id}`, key: sample.content.key }
  const send = (plaintexts) => device.page.evaluate(sendAll, { url: `/api/v1/messaging${path}/messages`, context, epoch: space.epoch, plaintexts })
  return { send, sample }
}

/** Runs in the page. The order of the messages is not kept. */
async function sendAll({ url, context, epoch, plaintexts }) {
  const { account } = window.sotto
  const sender = await account.do.accountName()
  const sendOne = async (plaintext) => {
    const id = crypto.randomUUID()
    const body = JSON.stringify({ id, epoch, content: await account.remote('keyring').seal({ ...context, sender, message: id }, plaintext) })
    const post = async (refused) => fetch(url, { method: 'POST', body, headers: { 'content-type': 'application/json', ...await account.do.authorization('POST', url, refused) } })
    const first = await post(null)
    const response = first.ok ? first : await post({ authorization: '', nonce: first.headers.get('dpop-nonce') ?? '' })
    if (!response.ok) throw new Error(await response.text())
  }
  while (plaintexts.length > 0) await Promise.all(plaintexts.splice(0, 20).map(sendOne))
}
