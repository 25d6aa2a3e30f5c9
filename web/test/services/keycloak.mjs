// Starts the Keycloak that make test-services installs.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { URLSearchParams } from 'node:url'
import { freePort } from '../madang.mjs'
import { web } from '../package.mjs'
import { startProgram } from '../program.mjs'

export const password = 'a password for tests'
export const user = (username, more) => ({ username, enabled: true, credentials: [{ type: 'password', value: password }], ...more })

// startKeycloak returns a server with the realm "team", which has these further settings.
export async function startKeycloak(settings) {
  const port = await freePort()
  const url = `http://127.0.0.1:${port}`
  const stop = await startProgram([
    join(web, '../bin/keycloak/bin/kc.sh'), 'start', '--optimized', '--cache=local', `--hostname=${url}`,
    '--http-enabled=true', '--http-host=127.0.0.1', `--http-port=${port}`,
  ], `${url}/realms/master`, { KC_BOOTSTRAP_ADMIN_USERNAME: 'root', KC_BOOTSTRAP_ADMIN_PASSWORD: password })

  async function grant(realm, fields) {
    const answer = await fetch(`${url}/realms/${realm}/protocol/openid-connect/token`, { method: 'POST', body: new URLSearchParams(fields) })
    assert.equal(answer.status, 200, await answer.clone().text())
    return answer.json()
  }
  const logIn = (username, clientId, realm = 'team') => grant(realm, { grant_type: 'password', client_id: clientId, username, password })

  // administer makes a call of the admin API below /admin/realms.
  async function administer(method, path, body) {
    const headers = { Authorization: `Bearer ${(await logIn('root', 'admin-cli', 'master')).access_token}`, 'Content-Type': 'application/json' }
    const answer = await fetch(`${url}/admin/realms${path}`, { method, headers, body: body && JSON.stringify(body) })
    const text = await answer.text()
    assert.ok(answer.ok, `${method} ${path}: ${answer.status} ${text}`)
    return text && JSON.parse(text)
  }

  const requiredActions = [{ alias: 'VERIFY_PROFILE', providerId: 'VERIFY_PROFILE', enabled: false }] // it demands a full name
  await administer('POST', '', { realm: 'team', enabled: true, requiredActions, ...settings }).catch(async (error) => {
    await stop()
    throw error
  })
  return { url, stop, grant, logIn, administer }
}
