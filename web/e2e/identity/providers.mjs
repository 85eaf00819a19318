// Identity providers of other authors, on loopback: oidc-provider and SimpleSAMLphp.
// `users` maps a user name to `{ email, name, groups }`. Each provider has `logIn(page, user)` and `stop()`.
import { execFileSync, spawn } from 'node:child_process'
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { until } from '../lab/index.ts'

const simpleSamlRoot = '/usr/share/simplesamlphp/www'

export function createCertificate(directory) {
  const [keyFile, certificateFile] = ['key.pem', 'certificate.pem'].map((name) => join(directory, name))
  execFileSync('openssl', ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-days', '365', '-subj', '/CN=provider', '-addext', 'subjectAltName=IP:127.0.0.1',
    '-keyout', keyFile, '-out', certificateFile], { stdio: 'ignore' })
  return { keyFile, certificateFile }
}

/** Returns `{ issuer, clientId, clientSecret, secretFile, certificateFile }`. The scope `groups` adds that claim. */
export async function startOidcProvider(users, redirectUris) {
  const { default: Provider } = await import('oidc-provider')
  const directory = mkdtempSync(join(tmpdir(), 'sotto-oidc-'))
  const { keyFile, certificateFile } = createCertificate(directory)
  const server = createServer({ key: readFileSync(keyFile), cert: readFileSync(certificateFile) }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const issuer = `https://127.0.0.1:${server.address().port}`
  const [clientId, clientSecret, secretFile] = ['sotto', 'a secret+with/reserved:characters', join(directory, 'secret')]
  writeFileSync(secretFile, `${clientSecret}\n`)
  const provider = new Provider(issuer, {
    clients: [{ client_id: clientId, client_secret: clientSecret, redirect_uris: redirectUris }],
    jwks: { keys: [generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ format: 'jwk' })] },
    ttl: Object.fromEntries(['AccessToken', 'Grant', 'IdToken', 'Interaction', 'Session'].map((artifact) => [artifact, 600])),
    cookies: { keys: ['test'] },
    claims: { email: ['email', 'email_verified'], profile: ['name'], groups: ['groups'] },
    pkce: { required: () => true },
    features: { devInteractions: { enabled: false } }, // the built-in pages load fonts from the Internet
    renderError: (context, error) => { context.body = error },
    findAccount: (_, sub) => users[sub] && { accountId: sub, claims: () => ({ sub, email_verified: true, ...users[sub] }) },
  })
  const interact = async (request, response) => {
    const accountId = new URL(request.url, issuer).searchParams.get('username')
    if (!accountId) return response.writeHead(200, { 'content-type': 'text/html' }).end('<form><input id="username" name="username"></form>')
    if (!users[accountId]) return provider.interactionFinished(request, response, { error: 'access_denied' })
    const grant = new provider.Grant({ accountId, clientId })
    grant.addOIDCScope((await provider.interactionDetails(request, response)).params.scope)
    return provider.interactionFinished(request, response, { login: { accountId }, consent: { grantId: await grant.save() } })
  }
  const serve = provider.callback()
  server.on('request', (request, response) => (request.url.startsWith('/interaction/') ? interact : serve)(request, response))
  return {
    issuer, clientId, clientSecret, secretFile, certificateFile,
    async logIn(page, user) {
      await page.waitForSelector('#username')
      await page.type('#username', user)
      await page.keyboard.press('Enter')
    },
    stop() {
      server.close()
      server.closeAllConnections()
      rmSync(directory, { recursive: true, force: true })
    },
  }
}

/** Returns `{ url, metadataFile, register(metadata, options) }`. `register` imports the metadata of a service provider. `hosted` overrides settings of the provider. */
export async function startSimpleSaml(users, hosted = {}) {
  const directory = mkdtempSync(join(tmpdir(), 'sotto-saml-'))
  const writeArray = (file, variable, value) => {
    writeFileSync(join(directory, `${file}.json`), JSON.stringify(value))
    writeFileSync(join(directory, `${file}.php`), `<?php $${variable} = json_decode(file_get_contents('${join(directory, file)}.json'), true);`)
  }
  createCertificate(directory)
  mkdirSync(join(directory, 'sessions'))
  const php = spawn('php', ['-d', 'display_errors=0', '-d', 'opcache.enable=0', '-S', '127.0.0.1:0', '-t', simpleSamlRoot], { env: { ...process.env, SIMPLESAMLPHP_CONFIG_DIR: directory }, stdio: ['ignore', 'ignore', 'pipe'] })
  let log = ''
  php.stderr.on('data', (text) => { log += text })
  const url = await until('PHP listens', () => /http:\/\/127\.0\.0\.1:\d+/.exec(log)?.[0])
  writeArray('config', 'config', {
    baseurlpath: `${url}/`, certdir: directory, tempdir: directory, metadatadir: directory, secretsalt: 'test', timezone: 'UTC', 'logging.handler': 'errorlog', showerrors: true,
    'enable.saml20-idp': true, 'module.enable': { exampleauth: true, core: true, saml: true }, 'session.phpsession.savepath': join(directory, 'sessions'),
    'session.cookie.secure': false, 'metadata.sources': [{ type: 'flatfile' }],
  })
  const accounts = Object.entries(users).map(([uid, { email, name, groups = [], ...attributes }]) => [`${uid}:secret`, { uid, mail: email, displayName: name, memberOf: groups, ...attributes }])
  writeArray('authsources', 'config', { users: { 0: 'exampleauth:UserPass', ...Object.fromEntries(accounts) } })
  const persistent = 'urn:oasis:names:tc:SAML:2.0:nameid-format:persistent'
  writeArray('saml20-idp-hosted', 'metadata', {
    'https://idp.example.org/saml': {
      host: '__DEFAULT__', privatekey: 'key.pem', certificate: 'certificate.pem', auth: 'users', NameIDFormat: persistent,
      authproc: { 1: { class: 'saml:AttributeNameID', attribute: 'uid', Format: persistent } },
      ...hosted,
    },
  })
  const metadataFile = join(directory, 'idp.xml')
  writeFileSync(metadataFile, await (await fetch(`${url}/saml2/idp/metadata.php`)).text())
  return {
    url, metadataFile, log: () => log,
    register(metadata, options = {}) {
      writeFileSync(join(directory, 'sp.xml'), metadata)
      writeArray('options', 'options', { 'validate.authnrequest': true, ...options })
      writeFileSync(join(directory, 'saml20-sp-remote.php'), `<?php require '${directory}/options.php';
        $sp = SimpleSAML\\Metadata\\SAMLParser::parseFile('${directory}/sp.xml')->getMetadata20SP();
        $metadata[$sp['entityid']] = $options + $sp;`)
    },
    async logIn(page, user) {
      await page.waitForSelector('#username')
      await page.type('#username', user)
      await page.type('#password', 'secret')
      await page.keyboard.press('Enter')
    },
    async stop() {
      if (php.kill()) await once(php, 'exit')
      rmSync(directory, { recursive: true, force: true })
    },
  }
}
