/**
 * Fetches a join token from the back end. It throws on an error response, so that a rejoin tries again.
 *
 * @param {string} name
 */
export async function fetchToken(name) {
  const response = await fetch(`/token?name=${encodeURIComponent(name)}`)
  if (!response.ok) throw new Error(`cannot get a join token: status ${response.status}`)
  return response.text()
}
